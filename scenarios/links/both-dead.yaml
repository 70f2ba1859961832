# The address fails over to the last working NIC, and stays there when that NIC fails too. It moves to the first NIC
# that recovers.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: the cables of the primary and the standby interface are pulled, one after the other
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
      answers: [10.77.0.1]
  - at: 3s
    fault: cut alpha.eth1
    expect:
      within: 1s
      health: { alpha.eth0: down carrier, alpha.eth1: down carrier }
      carried: { 10.77.0.1: alpha.eth1 }
      events: { 'alpha switch-started': 0 }
  - at: 4500ms
    heal: cut alpha.eth0
    expect:
      within: 2500ms
      carried: { 10.77.0.1: alpha.eth0 }
      routesKept: [alpha]
      answers: [10.77.0.1]
  - at: 7100ms
    heal: cut alpha.eth1
    expect:
      within: 2500ms
      health: { alpha.eth0: up, alpha.eth1: up }
      carried: { 10.77.0.1: alpha.eth0 }
until: 9700ms
always: {}
