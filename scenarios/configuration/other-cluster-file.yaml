# gamma has the right key but a different configuration file. It is reported by name and never counts toward a
# majority. The other two nodes are forced to run without it, and when one of them fails, the last one does not serve.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: one node has a different configuration file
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
differs:
  gamma: { log: { level: warn } }
steps:
  - at: 2s
    do: 'alpha: cluster run --force'
  - at: 2s
    expect:
      within: 5s
      holder: { web: alpha }
  # gamma is alone but can tell that other nodes are alive, so forcing a quorum there would cause a split brain.
  - at: 6s
    do: 'gamma: cluster run --force'
    exit: 1
  - at: 7s
    expect:
      within: 3s
      throughout: true
      holder: { web: alpha }
      peers: { alpha.beta: alive, alpha.gamma: unheard, beta.gamma: unheard, gamma.alpha: unheard }
  - at: 10s
    fault: power-off alpha
    expect:
      within: 3s
      dark: [10.77.0.100]
  - at: 13s
    expect:
      within: 2s
      throughout: true
      dark: [10.77.0.100]
until: 15s
always:
  twoHolders: 0s
