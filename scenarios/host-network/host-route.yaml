# This models a rented server with one address without a subnet, and a gateway that is on-link only through a host
# route. Both must move in the right order when the cable is pulled, because the kernel rejects a route through an
# unreachable gateway.
#
#            gateway 172.31.1.1
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬────────┘          └─┬────────┘
#        alpha.eth0            alpha.eth1
title: a cable is pulled on a node that has a /32 address and a gateway outside its subnet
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
