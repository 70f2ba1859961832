# The storage network is not one of the cluster's networks, so the active node still reaches the arbiter but no client.
# The other node reaches both the arbiter and the clients.
#
#              client
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta       and a disk that both reach
title: the active node loses all its network links, but still reaches the arbiter disk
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
    fault: cut alpha.hb0
  - at: 5s
    fault: cut alpha.eth1
  - at: 5s
    fault: cut alpha.eth0
    expect:
      within: 4s
      holder: { web: beta }
      answers: [10.77.0.100]
  - at: 9s
    say: The node without network links does not win back the arbiter's vote.
    expect:
      within: 4s
      throughout: true
      holder: { web: beta }
      answers: [10.77.0.100]
  - at: 13s
    heal: cut alpha.eth0
  - at: 13s
    heal: cut alpha.eth1
  - at: 13s
    heal: cut alpha.hb0
    expect:
      within: 5s
      coordinator: any
      peers: { alpha.beta: alive, beta.alpha: alive }
      holder: { web: beta }
      noAlarms: { alpha: [], beta: [] }
until: 19s
always:
  outage: { 10.77.0.100: { simulator: 1500ms, kernel: 3s } }
  twoHolders: 0s
