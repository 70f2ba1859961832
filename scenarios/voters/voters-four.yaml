# When delta fails, the other three nodes become the only voters, so one more may fail. alpha does, and two of three
# continue. Each node that returns becomes a voter again.
#
#                        client
#                          │
#        ┌────────────────────────────────┐     ┌────────────────────────────────┐
#        │              left              │     │             heart              │
#        └───┬───────┬───────┬───────┬────┘     └───┬───────┬───────┬───────┬────┘
#           eth0    eth0    eth0    eth0           hb0     hb0     hb0     hb0
#          alpha    beta   gamma   delta          alpha    beta   gamma   delta
title: four nodes fail one after another
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
    delta: { eth0: left, hb0: heart }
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
    delta:
      public: { primary: eth0, address: 10.77.0.4/24 }
      private1: { primary: hb0, address: 10.78.0.4/24 }
  packages:
    web:
      nodes: [alpha, beta, gamma, delta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      voters: { alpha: [alpha, beta, delta, gamma] }
  - at: 5s
    fault: power-off delta
    expect:
      within: 5s
      voters: { alpha: [alpha, beta, gamma], gamma: [alpha, beta, gamma] }
      holder: { web: alpha }
  - at: 10s
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: beta }
  - at: 13s
    expect:
      within: 4s
      throughout: true
      holder: { web: beta }
      voters: { beta: [alpha, beta, gamma] }
  - at: 17s
    heal: power-off delta
    expect:
      within: 5s
      voters: { beta: [beta, delta, gamma], delta: [beta, delta, gamma] }
  - at: 22s
    heal: power-off alpha
    expect:
      within: 5s
      voters: { beta: [alpha, beta, delta, gamma], alpha: [alpha, beta, delta, gamma] }
      noAlarms: { alpha: [], beta: [], gamma: [], delta: [] }
until: 28s
always:
  twoHolders: 0s
