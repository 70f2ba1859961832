# The MAC moves with the address, and beta takes over both. The client needs no announcement, because its neighbor
# table entry stays valid.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: a node loses power, and its virtual IP keeps the same MAC address after failover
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
      resources: [{ address: 10.77.0.100, net: public, mac: '02:ba:73:00:00:64' }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64' }
  - at: 5s
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: beta }
      answers: [10.77.0.100]
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64' }
      noAlarms: { beta: [mac-refused] }
      peers: { beta.alpha: lost }
until: 8s
always:
  outage:
    10.77.0.100: { simulator: 1100ms, kernel: 2s }
