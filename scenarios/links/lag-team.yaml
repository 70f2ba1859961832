# The primary interface of alpha is a team of two ports, managed by teamd. When one port loses its cable, the team
# continues on the other, and baton only reports it. When the second port fails too, the team has no carrier and its
# addresses move to the standby. They fail back when the first port, and with it the team, recovers.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └────┬─────┘          └─┬──────┬─┘
#           eth0               eth1    eth2
#             └── alpha.team0 ──┘     alpha
title: a team interface loses one port, and then the other
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, eth2: right }
  lags:
    alpha: { team0: { ports: [eth0, eth1], kind: team } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1]
      tcp: [10.77.0.1]
  routes:
    alpha:
      - default via 10.77.0.254 dev team0
cluster:
  nets:
    public: { upDelay: 500ms, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: team0, standby: [eth2], address: 10.77.0.1/24 }
steps:
  - at: 1500ms
    fault: cut alpha.eth0
    expect:
      within: 1500ms
      carried: { 10.77.0.1: alpha.team0 }
      health: { alpha.team0: up, alpha.eth2: up }
      ports: { alpha.team0: { eth0: down, eth1: active } }
      answers: [10.77.0.1]
      events: { 'alpha switch-started': 0 }
  - at: 3500ms
    fault: cut alpha.eth1
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth2 }
      health: { alpha.team0: down carrier, alpha.eth2: up }
      ports: { alpha.team0: { eth0: down, eth1: down } }
      routesKept: [alpha]
      answers: [10.77.0.1]
      events: { 'alpha switch-done': 1 }
  - at: 5s
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 10.77.0.1: alpha.team0 }
      health: { alpha.team0: up, alpha.eth2: up }
      ports: { alpha.team0: { eth0: active, eth1: down } }
      routesKept: [alpha]
      answers: [10.77.0.1]
      events: { 'alpha switch-done': 1 }
until: 8600ms
always:
  outage:
    10.77.0.1: { simulator: 150ms, kernel: 500ms }
