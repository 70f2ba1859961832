# The disk accepts a write and then hangs, and completes the write when it recovers. Meanwhile a daemon is restarted.
# It exits without waiting for the disk, and the new daemon writes nothing until the old write has completed.
#
#              client
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta       and a disk that both reach
title: batond is restarted while the arbiter disk hangs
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
    fault: arbiter-freeze
    expect:
      within: 6s
      alarms: { alpha: [arbiter-unreachable], beta: [arbiter-unreachable] }
      holder: { web: alpha }
  - at: 11s
    fault: restart beta
    expect:
      within: 5s
      peers: { alpha.beta: alive, beta.alpha: alive }
      holder: { web: alpha }
  - at: 16s
    heal: arbiter-freeze
    expect:
      within: 5s
      noAlarms: { alpha: [], beta: [] }
      holder: { web: alpha }
  - at: 21s
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: beta }
until: 25s
always:
  twoHolders: 0s
