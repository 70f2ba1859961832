# A VPN server answers the handshakes and data of its clients, but not their keepalives.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: an unlisted UDP port that ignores keepalives raises no alarm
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
    fault: use-port client 10.77.0.100 udp 51820 3s
  - at: 11s
    fault: mute-port alpha 51820
    expect: { within: 20s, throughout: true, noAlarms: { alpha: [], beta: [] } }
until: 32s
