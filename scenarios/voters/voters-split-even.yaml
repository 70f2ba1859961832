# The half with the coordinator keeps the arbiter's vote, and with it a majority of the five voters. The other half
# stops serving, and its package fails over. After the partition heals, all nodes vote again.
#
#                        client
#                          │
#        ┌────────────────────────────────┐     ┌────────────────────────────────┐
#        │              left              │     │             heart              │
#        └───┬───────┬───────┬───────┬────┘     └───┬───────┬───────┬───────┬────┘
#           eth0    eth0    eth0    eth0           hb0     hb0     hb0     hb0
#          alpha    beta   gamma   delta          alpha    beta   gamma   delta
title: a network partition splits four nodes into halves, and both halves reach the arbiter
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
      probes: [10.77.0.100, 10.77.0.101]
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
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
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta, gamma, delta]
      resources: [{ address: 10.77.0.100, net: public }]
    db:
      nodes: [gamma, delta, alpha, beta]
      resources: [{ address: 10.77.0.101, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha, db: gamma }
      coordinator: any
  - at: 6s
    fault: split alpha,beta|gamma,delta
    expect:
      within: 4s
      answers: [10.77.0.100, 10.77.0.101]
  - at: 10s
    expect:
      within: 4s
      throughout: true
      answers: [10.77.0.100, 10.77.0.101]
  - at: 14s
    heal: split alpha,beta|gamma,delta
    expect:
      within: 6s
      voters: { alpha: ['@arbiter', alpha, beta, delta, gamma], gamma: ['@arbiter', alpha, beta, delta, gamma] }
until: 21s
always:
  twoHolders: 0s
