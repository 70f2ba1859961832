# If the primary NIC is healthy, stopping the daemon moves everything back to it. If the primary is down, everything
# stays on the working NIC. The next daemon adopts what it finds.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: batond is stopped while the addresses are on the standby interface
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
  - at: 2s
    do: 'alpha: link switch --net public --to eth1'
  - at: 4s
    fault: stop alpha
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth0 }
      routesKept: [alpha]
      answers: [10.77.0.1]
  - at: 6500ms
    heal: stop alpha
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
  - at: 10s
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1 }
  - at: 11500ms
    fault: stop alpha
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1]
  - at: 14s
    heal: stop alpha
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth1 }
      health: { alpha.eth0: down carrier, alpha.eth1: up }
  - at: 17500ms
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 10.77.0.1: alpha.eth0 }
      routesKept: [alpha]
until: 21100ms
always:
  outage:
    10.77.0.1: { simulator: 50ms, kernel: 400ms }
