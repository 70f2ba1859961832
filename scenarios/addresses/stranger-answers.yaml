# Another host also has the address but never announces it. Only a client that resolves the address learns of that
# host, and may send its traffic there. The active node probes the address periodically, reports the conflicting host
# with its MAC, and announces the address again.
#
#   client  arbiter  stranger
#         └──┐  │  ┌──┘
#        ┌───┴──┴──┴┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: another host uses the virtual IP, and answers for it without announcing it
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
    stranger: { switch: left, addresses: [10.77.0.66/24] }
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
    fault: claim-silently stranger 10.77.0.100
    expect:
      within: 13s
      holder: { web: alpha }
      alarms: { alpha: [address-conflict] }
  - at: 19s
    heal: claim-silently stranger 10.77.0.100
    expect:
      within: 3s
      holder: { web: alpha }
      answers: [10.77.0.100]
until: 22s
always:
  unmoved: true
