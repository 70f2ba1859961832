# gamma is down, so the halted beta lends its vote to alpha when it stops. alpha then loses power, and an operator forces
# the other two to run. When the repaired alpha boots, its switch port does not forward yet. Its stored state makes it
# the only voter, but it must not serve.
#
#              client
#                │
#        ┌───────┴────────┐
#        │      left      │
#        └─┬─────┬──────┬─┘
#        eth0   eth0   eth0
#        alpha  beta  gamma
title: the only voter boots out of reach of the nodes that were forced to run without it (V5, E11)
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
    fault: power-off gamma
  - at: 7s
    do: 'alpha: node halt beta'
  - at: 8s
    fault: stop beta
    expect:
      within: 3s
      voters: { alpha: [alpha] }
      answers: [10.77.0.100]
  - at: 11s
    fault: power-off alpha
  - at: 12s
    heal: stop beta
  - at: 12s
    heal: power-off gamma
  - at: 16s
    do: 'beta: cluster run --force'
    expect:
      within: 5s
      holder: { web: gamma }
  - at: 21s
    fault: split alpha|beta,gamma
  - at: 21s
    heal: power-off alpha
    expect:
      within: 5s
      waiting: { alpha: boot }
  - at: 28s
    heal: split alpha|beta,gamma
    expect:
      within: 6s
      holder: { web: gamma }
      voters: { gamma: [alpha, beta, gamma] }
until: 34s
always:
  twoHolders: 0s
