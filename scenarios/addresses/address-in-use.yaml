# Another host, such as a keepalived master, serves the address when the daemons start. No node takes the address or
# passes the package around, and both say why. The package starts when that host stops answering.
#
#   client  arbiter  other
#         └──┐  │  ┌──┘
#        ┌───┴──┴──┴┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: another host serves the virtual IP before the cluster starts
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
    other: { switch: left, addresses: [10.77.0.66/24] }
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
before: [claim-silently other 10.77.0.100]
steps:
  - at: 12s
    expect:
      within: 1s
      holder: { web: null }
      alarms: { alpha: [address-in-use], beta: [address-in-use] }
  - at: 14s
    heal: claim-silently other 10.77.0.100
    expect:
      within: 3s
      holder: { web: alpha }
      alarms: { alpha: [], beta: [] }
      answers: [10.77.0.100]
until: 19s
