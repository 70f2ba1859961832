# A trap receiver acknowledges informs, but not traps. Only its listener shows whether it works.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: a port with no-reply may fall silent, but must keep its listener
labs: [simulator]
why: only the simulator has one-way services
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
      ports: [162/udp/no-reply]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 6s
    fault: mute-port alpha 162
    expect: { within: 18s, throughout: true, noAlarms: { alpha: [], beta: [] } }
  - at: 20s
    say: the receiver restarts
    fault: unbind-port alpha 162
  - at: 21s
    heal: unbind-port alpha 162
  - at: 25s
    fault: unbind-port alpha 162
    expect: { within: 9s, holder: { web: beta }, served: [web] }
until: 35s
