# A minority serves nothing, however long it waits, because the other nodes may be alive behind a partition. When a
# second node boots, the two of them start serving.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: one of three nodes boots alone and waits for a quorum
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
    fault: power-off alpha
  - at: 5s
    fault: power-off beta
  - at: 5s
    fault: power-off gamma
  - at: 6s
    heal: power-off alpha
  - at: 8s
    expect:
      within: 4s
      throughout: true
      dark: [10.77.0.100]
      coordinator: null
  - at: 12s
    heal: power-off gamma
    expect:
      within: 8s
      answers: [10.77.0.100]
      peers: { alpha.gamma: alive }
      coordinator: any
until: 20s
always:
  twoHolders: 0s
