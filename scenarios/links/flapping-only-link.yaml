# alpha's only link is down for one second in every two, which is too short for a failover with this timing.
# The outages add up, and beta is measured to be clean, so the package makes a planned move.
#
#        client 10.77.0.50   router 10.77.0.254
#                      │       │
#                    ┌─┴───────┴─┐
#                    │   left    │
#                    └─┬───────┬─┘
#                    eth0    eth0
#                    alpha   beta
title: the only link of a node keeps going down, and its package moves to the other node
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  timing: { nodeTimeout: 3100ms, heartbeat: 400ms, poll: 400ms, carrierPoll: 200ms }
  quorum: none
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
    expect:
      within: 11s
      holder: { web: alpha }
  - at: 12s
    fault: flap alpha.eth0 1s 1s 9
    expect:
      within: 14s
      holder: { web: beta }
  - at: 27s
    expect:
      within: 3s
      throughout: true
      holder: { web: beta }
until: 31s
