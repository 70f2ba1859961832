# With `onArbiterLoss: surrender`, the voters stay the same after alpha fails, so beta needs the arbiter for every
# lease. Then beta fails too, and alpha returns alone. It has a majority together with the arbiter, which gives it
# beta's latest decisions.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: a failed node returns while the other node is down, and forms a quorum with the arbiter
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart }
    beta: { eth0: left, eth1: right, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } }, onArbiterLoss: surrender, startWait: 1s }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: beta }
  - at: 8s
    expect:
      within: 3s
      throughout: true
      holder: { web: beta }
      voters: { beta: ['@arbiter', alpha, beta] }
  - at: 11s
    fault: power-off beta
  - at: 11s
    heal: power-off alpha
    expect:
      within: 8s
      holder: { web: alpha }
  - at: 19s
    heal: power-off beta
    expect:
      within: 5s
      peers: { alpha.beta: alive }
      voters: { alpha: ['@arbiter', alpha, beta], beta: ['@arbiter', alpha, beta] }
until: 24s
always:
  twoHolders: 0s
