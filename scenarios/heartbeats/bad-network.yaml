# Every cable loses 10% of its frames, and each frame crosses two cables. Frames are also duplicated and reordered.
# There must be no interface failover, no election that moves a package, and no expiry of the active node's lease.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: the network loses 20% of all frames for a minute, and duplicates or delays others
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
    fault: loss 10%
  - at: 5s
    fault: duplicate 20%
  - at: 5s
    fault: reorder 20%
  - at: 65s
    heal: loss 10%
  - at: 65s
    heal: duplicate 20%
  - at: 65s
    heal: reorder 20%
    expect:
      within: 3s
      holder: { web: alpha }
      coordinator: any
      noAlarms: { alpha: [], beta: [] }
until: 68s
always:
  still: true
  unmoved: true
