# The private network still works, so alpha and beta agree at once. The package moves from the node whose public
# network is down to the node where it is up.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: all public interfaces of the active node fail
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
    fault: cut alpha.eth0
  - at: 5s
    fault: cut alpha.eth1
    expect:
      within: 3s
      holder: { web: beta }
      answers: [10.77.0.100]
      health: { alpha.eth0: down, alpha.eth1: down }
      peers: { beta.alpha: alive }
  - at: 9s
    heal: cut alpha.eth0
  - at: 9s
    heal: cut alpha.eth1
    expect:
      within: 3s
      health: { alpha.eth0: up, alpha.eth1: up }
      holder: { web: beta }
until: 12s
always:
  outage:
    10.77.0.100: { simulator: 1s, kernel: 2s }
