# The two nodes are a majority without the arbiter disk. An alarm is raised, but nothing moves, either when the disk
# fails or when it returns.
#
#              client
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta       and a disk that both reach
title: the arbiter disk fails while all nodes are healthy, and then comes back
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
  quorum: { arbiter: { disk: /run/baton-arbiter } }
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
    fault: arbiter-off
    expect:
      within: 6s
      alarms: { alpha: [arbiter-unreachable], beta: [arbiter-unreachable] }
      holder: { web: alpha }
  - at: 11s
    heal: arbiter-off
    expect:
      within: 4s
      noAlarms: { alpha: [], beta: [] }
      holder: { web: alpha }
until: 15s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  unmoved: true
