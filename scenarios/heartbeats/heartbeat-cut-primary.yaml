# While the heartbeats are rerouted over the public network, the active NIC of that network fails. The interface
# failover takes the heartbeat path along, and the package stays on its node.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │     │  spare   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0       hb1    hb1
#        alpha  beta           alpha  beta      alpha  beta      alpha  beta
title: both private heartbeat links are cut, and then the active node's primary interface fails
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
    fault: cut alpha.hb1
    expect:
      within: 3s
      paths: { alpha.beta.public: up rerouted }
  - at: 8s
    fault: cut alpha.eth0
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.100: alpha.eth1 }
      answers: [10.77.0.100]
      peers: { alpha.beta: alive, beta.alpha: alive }
      holder: { web: alpha }
  - at: 10s
    expect:
      within: 2s
      throughout: true
      holder: { web: alpha }
until: 12s
always:
  outage:
    10.77.0.100: { simulator: 50ms, kernel: 500ms }
  unmoved: true
