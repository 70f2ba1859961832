# A rented server: one address without a subnet, and a gateway that only a route says to be on-link. Both have to come along when
# its cable is pulled, in the right order, for the kernel takes no route by a gateway that it cannot reach.
#
#            gateway 172.31.1.1
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬────────┘          └─┬────────┘
#        alpha.eth0            alpha.eth1
title: a server with a /32 and a gateway out of its subnet loses a cable
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
  clients:
    gateway:
      switch: left
      addresses: [172.31.1.1/12, 10.77.0.254/24]
      probes: [10.77.0.1, 10.77.0.100]
      tcp: [10.77.0.1]
  routes:
    alpha: [172.31.1.1 dev eth0, default via 172.31.1.1 dev eth0 onlink]
cluster:
  nets:
    public: { targets: [172.31.1.1], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/32 }
  packages:
    web:
      nodes: [alpha]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 5s, answers: [10.77.0.1, 10.77.0.100] }
  - at: 5s
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.100: alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.77.0.100]
  - at: 7s
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 10.77.0.1: alpha.eth0, 10.77.0.100: alpha.eth0 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.77.0.100]
until: 11s
