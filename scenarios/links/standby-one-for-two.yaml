# One standby NIC serves two primaries whose switch ports stop forwarding at the same time. The carriers stay up, so
# only polling across the whole segment shows which NICs have failed. The addresses and routes of both networks move to
# eth2, and stay there when the daemon is restarted.
#
#           client 10.77.0.254, 10.88.0.254
#              │
#        ┌─────┴─────────────────────────────┐
#        │               left                │
#        └─┬──────┬──────┬──────┬──────┬─────┘
#        eth0   eth1   eth2   eth0   eth1
#             alpha              beta
title: one standby interface takes over from two failed primary interfaces
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left, eth2: left }
    beta: { eth0: left, eth1: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 10.88.0.254/24]
      probes: [10.77.0.1, 10.88.0.1]
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - 10.99.0.0/16 via 10.88.0.254 dev eth1 metric 50
cluster:
  nets:
    public: { upDelay: 500ms }
    lan: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth2], address: 10.77.0.1/24 }
      lan: { primary: eth1, standby: [eth2], address: 10.88.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      lan: { primary: eth1, address: 10.88.0.2/24 }
steps:
  - at: 3s
    fault: drop both alpha.eth0
  - at: 3s
    fault: drop both alpha.eth1
    expect:
      within: 2s
      health: { alpha.eth0: down silent, alpha.eth1: down silent, alpha.eth2: up }
      carried: { 10.77.0.1: alpha.eth2, 10.88.0.1: alpha.eth2 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.88.0.1]
  - at: 6s
    fault: restart alpha
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth2, 10.88.0.1: alpha.eth2 }
      answers: [10.77.0.1, 10.88.0.1]
  - at: 10s
    heal: drop both alpha.eth1
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth2, 10.88.0.1: alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.88.0.1]
  - at: 14500ms
    heal: drop both alpha.eth0
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth0, 10.88.0.1: alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.88.0.1]
      noAlarms: { alpha: [] }
until: 19s
always:
  outage:
    10.77.0.1: { simulator: 1200ms, kernel: 2s }
    10.88.0.1: { simulator: 1200ms, kernel: 2s }
