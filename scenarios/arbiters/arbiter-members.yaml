# The etcd leader hangs for 20 s, and meanwhile the standby node dies. The other two etcd members give the survivor its
# majority. Then one member is killed, and then a second, so that etcd loses its quorum. That does no harm while both
# nodes are up.
#
#       client one two                three
#           │  │  │                     │
#         ┌─┴──┴──┴──┐  trunk   ┌───────┴──┐     ┌──────────┐
#         │   left   ├──────────┤  right   │     │  heart   │
#         └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: a three-member etcd arbiter loses its leader, then one member, then its quorum
labs: [kernel]
why: the simulated arbiter has only one member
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
    one: { switch: left, addresses: [10.77.0.7/24] }
    two: { switch: left, addresses: [10.77.0.8/24] }
    three: { switch: right, addresses: [10.77.0.9/24] }
  arbiter: one
  members: [two, three]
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
  quorum:
    arbiter:
      etcd:
        endpoints: ['http://10.77.0.7:2379', 'http://10.77.0.8:2379', 'http://10.77.0.9:2379']
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 8s
      holder: { web: alpha }
      noAlarms: { alpha: [], beta: [] }
  - at: 8s
    fault: arbiter-freeze leader
    expect:
      within: 4s
      throughout: true
      holder: { web: alpha }
  - at: 13s
    fault: power-off beta
    expect:
      within: 12s
      throughout: true
      holder: { web: alpha }
  - at: 28s
    heal: arbiter-freeze leader
  - at: 29s
    heal: power-off beta
    expect:
      within: 12s
      holder: { web: alpha }
      peers: { alpha.beta: alive, beta.alpha: alive }
      noAlarms: { alpha: [], beta: [] }
  - at: 42s
    fault: arbiter-off two
    expect:
      within: 5s
      throughout: true
      holder: { web: alpha }
  - at: 48s
    fault: arbiter-off three
    expect:
      within: 8s
      holder: { web: alpha }
      alarms: { alpha: [arbiter-unreachable], beta: [arbiter-unreachable] }
  - at: 57s
    heal: arbiter-off two
    expect:
      within: 10s
      holder: { web: alpha }
      noAlarms: { alpha: [], beta: [] }
until: 70s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 300ms }
  unmoved: true
