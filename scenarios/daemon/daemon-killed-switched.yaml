# kill -9 does not affect clients, because addresses and routes stay where they are. The next daemon adopts them, and
# moves them back when the primary NIC is up.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: batond is killed while the addresses are on the standby interface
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
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
steps:
  - at: 1500ms
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
  - at: 3s
    fault: kill alpha
    expect:
      within: 1s
      throughout: true
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      answers: [10.77.0.1, 'fd77::1']
  - at: 4500ms
    heal: kill alpha
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      health: { alpha.eth0: down carrier, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
  - at: 8s
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
until: 11600ms
always:
  outage:
    10.77.0.1: { simulator: 50ms, kernel: 400ms }
    'fd77::1': { simulator: 50ms, kernel: 400ms }
