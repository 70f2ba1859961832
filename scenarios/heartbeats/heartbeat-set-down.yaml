# A socket that is bound only to an address follows the routing table. With hb0 down, its heartbeats would leave
# through the public network, and the dead path would look alive. baton binds the socket to the NIC, so the path is
# reported as down.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: an administrator sets the private heartbeat interface down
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
    fault: admin-down alpha.hb0
    expect:
      within: 3s
      paths: { alpha.beta.private1: down, beta.alpha.private1: down, alpha.beta.public: up rerouted }
      peers: { alpha.beta: alive, beta.alpha: alive }
      holder: { web: alpha }
  - at: 8s
    heal: admin-down alpha.hb0
    expect:
      within: 5s
      paths: { alpha.beta.private1: up, alpha.beta.public: up }
until: 13s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  unmoved: true
