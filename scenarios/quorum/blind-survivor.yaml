# The other node is off, so the survivor needs the arbiter for every lease, even while its own cable is unplugged. It
# must keep its lease during that time, or clients would have to wait for an election when the cable is back.
#
#         client              etcd
#           │                  │
#        ┌──┴───────┐     ┌────┴─────┐
#        │   left   │     │  store   │
#        └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0       st0    st0
#        alpha  beta      alpha  beta
title: the last remaining node loses its link for a while, and serves again as soon as the link is back
topology:
  switches: [left, store]
  nodes:
    alpha: { eth0: left, st0: store }
    beta: { eth0: left, st0: store }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
    etcd: { switch: store, addresses: [10.79.0.9/24] }
  arbiter: etcd
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    storage: {}
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      storage: { primary: st0, address: 10.79.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      storage: { primary: st0, address: 10.79.0.2/24 }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.79.0.9:2379'] } } }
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
    fault: power-off beta
    expect:
      within: 3s
      peers: { alpha.beta: lost }
      answers: [10.77.0.100]
  - at: 10s
    fault: cut alpha.eth0
  - at: 14s
    heal: cut alpha.eth0
    expect:
      within: 500ms
      answers: [10.77.0.100]
      events: { alpha lease: 0 }
until: 18s
always:
  outage: { 10.77.0.100: { simulator: 4100ms, kernel: 5s } }
  twoHolders: 0s
