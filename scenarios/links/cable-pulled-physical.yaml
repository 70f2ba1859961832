# This is cable-pulled with NICs whose carrier events the kernel delays by up to a second, as it does for physical
# NICs. A cable of beta is pulled first, so that the kernel delays the event for alpha's cable, which follows
# immediately. The outage must be just as short.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a cable is pulled from an interface that reports link changes late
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
  cards: physical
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
    fault: cut beta.eth1
  - at: 2200ms
    fault: cut alpha.eth0
    expect:
      within: 800ms
      carried: { 10.77.0.1: alpha.eth1 }
      health: { alpha.eth0: down carrier, beta.eth1: down carrier }
      routesKept: [alpha]
      answers: [10.77.0.1]
  - at: 4s
    heal: cut alpha.eth0
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth0 }
      health: { alpha.eth0: up }
      routesKept: [alpha]
      answers: [10.77.0.1]
until: 8100ms
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
