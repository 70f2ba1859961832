# etcd is on a dedicated network that carries neither heartbeats nor virtual IPs. All other switch ports of the active
# node stop forwarding but keep their carrier, so only the lack of traffic reveals the fault. With `onArbiterLoss:
# keep`, the active node would soon be the only voter.
#
#         client              etcd
#           │                  │
#        ┌──┴───────┐     ┌────┴─────┐
#        │   left   │     │  store   │
#        └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0       st0    st0
#        alpha  beta      alpha  beta
title: the switch ports of the active node stop forwarding, but it still reaches the etcd arbiter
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
  quorum: { arbiter: { etcd: { endpoints: ['http://10.79.0.9:2379'] } }, onArbiterLoss: keep }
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
    fault: drop both alpha.eth0
    expect:
      within: 5s
      holder: { web: beta }
      answers: [10.77.0.100]
  - at: 13s
    heal: drop both alpha.eth0
    expect:
      within: 5s
      coordinator: any
      peers: { alpha.beta: alive, beta.alpha: alive }
      holder: { web: beta }
until: 19s
always:
  outage: { 10.77.0.100: { simulator: 3s, kernel: 5s } }
  twoHolders: 0s
