# The arbiter's disk syncs slowly. At 50 ms per sync, the survivor of a node failure still gets its vote. At 2 s, every
# write times out and completes later, so no node gets a vote that it may count. The next survivor does not serve until
# the disk is fast again.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: the arbiter's disk writes become slow, and then too slow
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
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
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
    fault: arbiter-slow 50ms
  - at: 7s
    fault: power-off beta
    expect:
      within: 5s
      throughout: true
      holder: { web: alpha }
  - at: 13s
    heal: power-off beta
    expect:
      within: 10s
      holder: { web: alpha }
      peers: { alpha.beta: alive, beta.alpha: alive }
  - at: 24s
    heal: arbiter-slow 50ms
  - at: 25s
    fault: arbiter-slow 2s
  - at: 27s
    fault: power-off alpha
    expect:
      within: 2s
      dark: [10.77.0.100]
  - at: 29s
    expect:
      within: 6s
      throughout: true
      dark: [10.77.0.100]
  - at: 36s
    heal: arbiter-slow 2s
    expect:
      within: 10s
      holder: { web: beta }
      answers: [10.77.0.100]
until: 48s
always:
  twoHolders: 0s
