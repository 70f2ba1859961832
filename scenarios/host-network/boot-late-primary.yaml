# The standby NIC gets its carrier first, so batond adds alpha's address there and knows of no routes. Then the primary
# comes up, and the host's own network configuration gives it the address and, a moment later, the routes. The routes
# belong to the network: they must work wherever the addresses are, and fail back with them.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a node boots, its standby interface gets a link before the primary, and the default route survives
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 'fd77::fe/64']
      probes: [10.77.0.1]
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - 10.88.0.0/16 via 10.77.0.254 dev eth0 metric 50
      - default via 10.77.0.254 dev eth0 table 77
      - default via fd77::fe dev eth0
cluster:
  nets:
    public: { upDelay: 5s }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
before: [cut alpha.eth0, manager alpha.eth0]
steps:
  - at: 0s
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      answers: [10.77.0.1]
  - at: 4100ms
    heal: cut alpha.eth0
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1]
  - at: 7500ms
    expect:
      within: 4500ms
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up }
      routesKept: [alpha]
      answers: [10.77.0.1]
until: 12100ms
always: {}
