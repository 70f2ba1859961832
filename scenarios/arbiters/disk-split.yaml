# Each node writes its own block before it reads the other's, so at most one of them continues, namely the coordinator.
#
#              client
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta       and a disk that both reach
title: a network partition separates two nodes, and both still reach the arbiter disk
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
    fault: split alpha|beta
    expect:
      within: 3s
      answers: [10.77.0.100]
      peers: { alpha.beta: lost, beta.alpha: lost }
  - at: 8s
    expect:
      within: 2s
      throughout: true
      answers: [10.77.0.100]
  - at: 10s
    heal: split alpha|beta
    expect:
      within: 4s
      coordinator: any
      peers: { alpha.beta: alive, beta.alpha: alive }
      answers: [10.77.0.100]
until: 14s
always:
  outage:
    10.77.0.100: { simulator: 1500ms, kernel: 2500ms }
