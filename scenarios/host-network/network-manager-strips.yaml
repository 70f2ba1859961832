# systemd-networkd and NetworkManager remove addresses and routes from a NIC that has lost its carrier, so baton moves
# the configuration that it saw earlier. When the cable is back, they restore everything on the old NIC. baton undoes
# that, and fails back only after upDelay.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a network manager removes an interface's addresses when its link drops, and restores them when it returns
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
    public: { upDelay: 4s }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
before: [manager alpha.eth0]
steps:
  - at: 1500ms
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1]
  - at: 3s
    heal: cut alpha.eth0
  - at: 4s
    expect:
      within: 1500ms
      throughout: true
      carried: { 10.77.0.1: alpha.eth1 }
      routesKept: [alpha]
      answers: [10.77.0.1]
  - at: 6s
    expect:
      within: 5s
      carried: { 10.77.0.1: alpha.eth0 }
      health: { alpha.eth0: up }
      routesKept: [alpha]
      answers: [10.77.0.1]
until: 11100ms
always:
  outage:
    10.77.0.1: { simulator: 50ms, kernel: 400ms }
