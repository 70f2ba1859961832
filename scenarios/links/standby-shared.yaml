# Two configured networks share one segment, and eth2 and eth3 of alpha are standbys for both primaries. The first
# network to fail takes eth2, and the second takes eth3 because eth2 is in use. When eth2 fails too, its addresses join
# the others on eth3. Each network fails back independently.
#
#           client 10.77.0.254, 10.88.0.254
#              │
#        ┌─────┴──────────────────────────────────────┐
#        │                    left                    │
#        └─┬──────┬──────┬──────┬──────┬──────┬───────┘
#        eth0   eth1   eth2   eth3   eth0   eth1
#                alpha                  beta
title: two primary interfaces share their standby interfaces
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left, eth2: left, eth3: left }
    beta: { eth0: left, eth1: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 10.88.0.254/24]
      probes: [10.77.0.1, 10.88.0.1]
      tcp: [10.77.0.1, 10.88.0.1]
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - 10.99.0.0/16 via 10.88.0.254 dev eth1 metric 50
cluster:
  nets:
    public: { upDelay: 500ms, targets: [10.77.0.254] }
    lan: { upDelay: 500ms, targets: [10.88.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth2, eth3], address: 10.77.0.1/24 }
      lan: { primary: eth1, standby: [eth2, eth3], address: 10.88.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      lan: { primary: eth1, address: 10.88.0.2/24 }
steps:
  - at: 2s
    expect:
      within: 1s
      health: { alpha.eth0: up, alpha.eth1: up, alpha.eth2: up, alpha.eth3: up }
      noAlarms: { alpha: [], beta: [] }
  - at: 3500ms
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth2, 10.88.0.1: alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.88.0.1]
  - at: 5s
    fault: cut alpha.eth1
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth2, 10.88.0.1: alpha.eth3 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.88.0.1]
  - at: 6500ms
    fault: cut alpha.eth2
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth3, 10.88.0.1: alpha.eth3 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.88.0.1]
  - at: 8s
    heal: cut alpha.eth0
    expect:
      within: 2500ms
      carried: { 10.77.0.1: alpha.eth0, 10.88.0.1: alpha.eth3 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.88.0.1]
  - at: 11s
    heal: cut alpha.eth1
    expect:
      within: 2500ms
      carried: { 10.77.0.1: alpha.eth0, 10.88.0.1: alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.88.0.1]
  - at: 14s
    heal: cut alpha.eth2
    expect:
      within: 2500ms
      health: { alpha.eth0: up, alpha.eth1: up, alpha.eth2: up, alpha.eth3: up }
      noAlarms: { alpha: [] }
until: 17s
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
    10.88.0.1: { simulator: 30ms, kernel: 300ms }
