# The heartbeats switch to the public network immediately. A lost heartbeat path is no reason to move a package.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │     │  spare   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0       hb1    hb1
#        alpha  beta           alpha  beta      alpha  beta      alpha  beta
title: both private heartbeat links are cut
topology:
  switches: [left, right, heart, spare]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart, hb1: spare }
    beta: { eth0: left, eth1: right, hb0: heart, hb1: spare }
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
    private2: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
      private2: { primary: hb1, address: 10.79.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
      private2: { primary: hb1, address: 10.79.0.2/24 }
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
    fault: cut alpha.hb0
  - at: 5s
    fault: cut beta.hb1
    expect:
      within: 3s
      paths:
        alpha.beta.private1: down
        alpha.beta.private2: down
        alpha.beta.public: up rerouted
        beta.alpha.public: up rerouted
      peers: { alpha.beta: alive, beta.alpha: alive }
      holder: { web: alpha }
  - at: 8s
    heal: cut alpha.hb0
  - at: 8s
    heal: cut beta.hb1
    expect:
      within: 5s
      paths: { alpha.beta.private1: up, alpha.beta.private2: up, alpha.beta.public: up }
      noAlarms: { alpha: [], beta: [] }
until: 13s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  unmoved: true
