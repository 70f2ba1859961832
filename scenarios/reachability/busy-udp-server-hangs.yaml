# A RADIUS server keeps its socket while it hangs, and its clients keep asking.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: an unlisted UDP port that was busy and falls silent raises a warning
labs: [simulator]
why: only the simulator has clients on further ports
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  onTargetLoss: keep
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 3s
    fault: use-port client 10.77.0.100 udp 1812 200ms
  - at: 11s
    fault: mute-port alpha 1812
    expect: { within: 13s, holder: { web: alpha }, alarms: { beta: [port-unanswered] } }
  - at: 24s
    heal: mute-port alpha 1812
    expect: { within: 3s, noAlarms: { alpha: [], beta: [] } }
until: 27s
