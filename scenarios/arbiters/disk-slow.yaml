# Each disk operation takes ten seconds, and no other starts before it ends. The daemons report the disk as unreachable
# with an alarm, and nothing else happens. A late write does no harm.
#
#              client
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta       and a disk that both reach
title: every access to the arbiter disk takes ten seconds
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
    fault: arbiter-slow 10s
    expect:
      within: 6s
      alarms: { alpha: [arbiter-unreachable], beta: [arbiter-unreachable] }
      holder: { web: alpha }
  - at: 12s
    fault: split alpha|beta
    expect:
      within: 3s
      dark: [10.77.0.100]
  - at: 15s
    heal: arbiter-slow 10s
    expect:
      within: 18s
      answers: [10.77.0.100]
  - at: 33s
    heal: split alpha|beta
    expect:
      within: 4s
      coordinator: any
      peers: { alpha.beta: alive, beta.alpha: alive }
      noAlarms: { alpha: [], beta: [] }
      answers: [10.77.0.100]
until: 38s
always:
  twoHolders: 0s
