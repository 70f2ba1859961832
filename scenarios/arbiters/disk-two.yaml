# Both disks are required. With one of them gone, no vote of the arbiter counts, because a competing node might reach
# only the other disk.
#
#              client
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta       and a disk that both reach
title: one of two arbiter disks fails, and then a node loses power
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
  quorum: { arbiter: { disk: [/run/baton-arbiter0, /run/baton-arbiter1] } }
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
    fault: power-off alpha
    expect:
      within: 2s
      dark: [10.77.0.100]
  - at: 13s
    expect:
      within: 2s
      throughout: true
      dark: [10.77.0.100]
  - at: 15s
    heal: arbiter-off
    expect:
      within: 6s
      holder: { web: beta }
      answers: [10.77.0.100]
until: 22s
always:
  twoHolders: 0s
