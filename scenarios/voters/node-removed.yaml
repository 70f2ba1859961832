# gamma has failed permanently. While it is a voter, both other nodes are needed for a quorum. Once it is removed, they
# are the only voters. A removed node that comes back has no vote and runs nothing until an operator runs `node run`
# for it.
#
#                    client
#                      │
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └───┬───────┬───────┬────┘     └───┬───────┬───────┬────┘
#           eth0    eth0    eth0           hb0     hb0     hb0
#          alpha    beta   gamma          alpha    beta   gamma
title: a node that has failed permanently is removed from the cluster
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
    do: 'alpha: node remove gamma'
    exit: 1
  - at: 5s
    fault: power-off gamma
  - at: 8s
    do: 'alpha: node remove gamma'
    expect:
      within: 3s
      voters: { alpha: [alpha, beta], beta: [alpha, beta] }
      holder: { web: alpha }
  - at: 12s
    heal: power-off gamma
    expect:
      within: 5s
      peers: { alpha.gamma: alive }
  - at: 17s
    expect:
      within: 3s
      throughout: true
      voters: { alpha: [alpha, beta], gamma: [alpha, beta] }
  - at: 20s
    do: 'alpha: node run gamma'
    expect:
      within: 4s
      voters: { alpha: [alpha, beta, gamma], gamma: [alpha, beta, gamma] }
until: 25s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 300ms }
  unmoved: true
