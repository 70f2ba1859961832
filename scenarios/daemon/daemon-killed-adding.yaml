# The daemon of alpha is killed just before the n-th kernel change of an interface failover, and started again. The new
# daemon finishes or undoes the failover, so that each address is on exactly one NIC and the routes are the same as
# before. This scenario covers the first changes.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: batond is killed while it adds addresses to the standby interface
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
      probes: [10.77.0.1, 'fd77::1']
      tcp: [10.77.0.1, 'fd77::1']
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - 10.88.0.0/16 via 10.77.0.254 dev eth0 metric 50
      - default via fd77::fe dev eth0
cluster:
  nets:
    public: { upDelay: 200ms, flapMax: 100 }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
steps:
  - at: 1500ms
    fault: kill-at alpha 1
  - at: 1800ms
    fault: cut alpha.eth0
  - at: 2500ms
    heal: kill-at alpha 1
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
  - at: 6000ms
    heal: cut alpha.eth0
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
  - at: 9500ms
    fault: kill-at alpha 2
  - at: 9800ms
    fault: cut alpha.eth0
  - at: 10500ms
    heal: kill-at alpha 2
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
  - at: 14000ms
    heal: cut alpha.eth0
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
  - at: 17500ms
    fault: kill-at alpha 3
  - at: 17800ms
    fault: cut alpha.eth0
  - at: 18500ms
    heal: kill-at alpha 3
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
  - at: 22000ms
    heal: cut alpha.eth0
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
until: 25500ms
always: {}
