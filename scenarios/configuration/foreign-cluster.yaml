# gamma is a separate cluster with its own key, on the same switch, UDP port and EtherType. The two clusters ignore
# each other's messages.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─────┐  trunk   ┌──────────┐     ┌──────────┐
#        │     left     ├──────────┤  right   │     │  heart   │
#        └─┬─────┬────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0  eth0  eth0          eth1   eth1       hb0    hb0
#        alpha beta  gamma         alpha  beta      alpha  beta
title: another cluster runs on the same network
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart }
    beta: { eth0: left, eth1: right, hb0: heart }
    gamma: { eth0: left }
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
differs:
  gamma:
    cluster: foreign
    key: other
    nets: { public: { heartbeat: public } }
    nodes: { gamma: { public: { primary: eth0, address: 10.77.0.3/24 } } }
    quorum: none
    packages: {}
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    expect:
      within: 3s
      throughout: true
      holder: { web: alpha }
      peers: { alpha.beta: alive }
  - at: 8s
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: beta }
      answers: [10.77.0.100]
until: 11s
always:
  outage:
    10.77.0.100: { simulator: 1100ms, kernel: 2s }
