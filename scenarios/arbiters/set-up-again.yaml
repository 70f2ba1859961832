# Both nodes are reinstalled under the same cluster name, while the arbiter still has the old cluster's data. They
# leave that data alone and raise an alarm. They form their own cluster once an operator has cleared the arbiter
# (`baton arbiter clear`).
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: reinstalled nodes find the data of the previous cluster on the arbiter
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
    fault: disk-lost alpha
  - at: 5s
    fault: disk-lost beta
  - at: 5s
    fault: power-off alpha
  - at: 5s
    fault: power-off beta
  - at: 7s
    heal: power-off alpha
  - at: 7s
    heal: power-off beta
    expect:
      within: 6s
      waiting: { alpha: arbiter-clearing, beta: arbiter-clearing }
      alarms: { alpha: [arbiter-foreign, no-quorum], beta: [arbiter-foreign, no-quorum] }
  - at: 14s
    expect:
      within: 2s
      throughout: true
      dark: [10.77.0.100]
  - at: 17s
    fault: arbiter-forget
    expect:
      within: 8s
      holder: { web: alpha }
      voters: { alpha: [alpha, beta, '@arbiter'] }
      noAlarms: { alpha: [], beta: [] }
until: 26s
always:
  twoHolders: 0s
