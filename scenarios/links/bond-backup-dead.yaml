# A backup port receives the polls that its own node sends through the active port. When they stop, it could not take over.
#
#                              client  router
#                                   │  │
#        ┌──────────┐  trunk   ┌────┴──┴──┐
#        │   edge   ├──────────┤   lan    │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: the backup port of a bond stops forwarding, and is reported before it is needed
topology:
  switches: [lan, edge]
  trunks: [lan-edge]
  nodes:
    alpha: { eth0: edge, eth1: lan }
    beta: { eth0: edge, eth1: lan }
  lags:
    alpha: { bond0: { ports: [eth0, eth1] } }
    beta: { bond0: { ports: [eth0, eth1] } }
  clients:
    client: { switch: lan, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: lan, addresses: [10.77.0.254/24] }
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: bond0, address: 10.77.0.1/24 }
    beta:
      public: { primary: bond0, address: 10.77.0.2/24 }
  quorum: none
  onTargetLoss: keep
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: drop both alpha.eth1
    expect:
      within: 4s
      ports: { alpha.bond0: { eth0: active, eth1: failed } }
      health: { alpha.bond0: up }
      events: { 'beta port-health': 0 }
until: 8s
