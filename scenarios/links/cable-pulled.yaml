# This is the simplest scenario. The primary NIC of alpha loses its carrier. Its address, its default route and a
# static route move to the standby NIC, and the client's TCP connection survives. They fail back once the cable has
# been connected again for upDelay.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a cable is pulled, and an open TCP connection survives the interface failover
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1]
      tcp: [10.77.0.1]
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - 10.88.0.0/16 via 10.77.0.254 dev eth0 metric 50
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 1500ms
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1 }
      health: { alpha.eth0: down carrier, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1]
      events: { 'alpha switch-started': 1, 'alpha switch-done': 1, 'beta switch-started': 0 }
  - at: 3s
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 10.77.0.1: alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1]
      events: { 'alpha switch-done': 1, 'beta switch-started': 0 }
until: 6600ms
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
