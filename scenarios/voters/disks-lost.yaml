# beta and gamma come back with empty disks, so two of the three voters are permanently lost, along with what they
# knew. Only an operator may force the cluster to continue from alpha's state.
#
#                    client
#                      │
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └───┬───────┬───────┬────┘     └───┬───────┬───────┬────┘
#           eth0    eth0    eth0           hb0     hb0     hb0
#          alpha    beta   gamma          alpha    beta   gamma
title: a majority of the nodes lose their saved state
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
    gamma:
      public: { primary: eth0, address: 10.77.0.3/24 }
      private1: { primary: hb0, address: 10.78.0.3/24 }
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
    fault: disk-lost beta
  - at: 5s
    fault: disk-lost gamma
  - at: 5s
    fault: power-off beta
  - at: 5s
    fault: power-off gamma
    expect:
      within: 3s
      dark: [10.77.0.100]
  - at: 8s
    heal: power-off beta
  - at: 8s
    heal: power-off gamma
    expect:
      within: 4s
      waiting: { alpha: lost-state }
  - at: 12s
    do: 'beta: cluster run --force'
    exit: 1
  - at: 12s
    do: 'alpha: cluster run --force'
    expect:
      within: 5s
      holder: { web: alpha }
      voters: { alpha: [alpha, beta, gamma], beta: [alpha, beta, gamma], gamma: [alpha, beta, gamma] }
  - at: 17s
    expect:
      within: 2s
      noAlarms: { alpha: [], beta: [], gamma: [] }
until: 20s
always:
  twoHolders: 0s
