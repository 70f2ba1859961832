# DNAT leads the datagrams to a container, so no node ever has a listener.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: a one-way port without any listener raises no alarm, and can be moved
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
      ports: [514/udp]
before: [forward-port alpha 514, forward-port beta 514]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 3s
    expect: { within: 6s, throughout: true, noAlarms: { alpha: [], beta: [] } }
  - at: 9s
    do: 'alpha: package move web'
    expect: { within: 12s, throughout: true, holder: { web: beta }, noAlarms: { alpha: [], beta: [] } }
until: 22s
