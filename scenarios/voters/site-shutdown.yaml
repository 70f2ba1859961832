# A UPS shuts the three nodes down one after another, and the last one does not boot again. No node has lent its vote,
# so the other two start the package by themselves.
#
#              client
#                │
#        ┌───────┴────────┐
#        │      left      │
#        └─┬─────┬──────┬─┘
#        eth0   eth0   eth0
#        alpha  beta  gamma
title: a site is shut down in order, and starts again without its last node (V5)
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
    gamma:
      public: { primary: eth0, address: 10.77.0.3/24 }
  packages:
    web:
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: stop gamma
  - at: 7s
    fault: stop beta
  - at: 10s
    fault: power-off alpha
  - at: 11s
    heal: stop beta
  - at: 11s
    heal: stop gamma
    expect:
      within: 8s
      holder: { web: beta }
      answers: [10.77.0.100]
until: 19s
always:
  twoHolders: 0s
