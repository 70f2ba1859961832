# A block that fails its checksum could have contained anything, so nothing on the disk counts until the block's node
# rewrites it.
#
#              client
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta       and a disk that both reach
title: one block on the arbiter disk is corrupted, and another one during a network partition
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
    fault: arbiter-torn beta
    expect:
      within: 4s
      noAlarms: { alpha: [], beta: [] }
      holder: { web: alpha }
  - at: 9s
    fault: power-off alpha
  - at: 9200ms
    fault: arbiter-torn alpha
    expect:
      within: 5s
      alarms: { beta: [arbiter-unreachable] }
      dark: [10.77.0.100]
  - at: 15s
    heal: power-off alpha
    expect:
      within: 8s
      coordinator: any
      answers: [10.77.0.100]
      noAlarms: { alpha: [], beta: [] }
until: 24s
always:
  twoHolders: 0s
