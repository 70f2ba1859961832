# With only two NICs on the network and no ping target, baton cannot tell which one has failed, because neither
# receives anything. A NIC that may be healthy is never marked down, so nothing moves. A lost carrier, however, is
# sufficient evidence.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐
#        │   left   │
#        └─┬──────┬─┘
#        eth0   eth1
#           alpha
title: a network has only two interfaces, and one of them stops passing frames
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1]
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
steps:
  - at: 2s
    fault: drop both alpha.eth1
  - at: 3500ms
    expect:
      within: 1500ms
      throughout: true
      health: { alpha.eth0: up isolated, alpha.eth1: up isolated }
      carried: { 10.77.0.1: alpha.eth0 }
      answers: [10.77.0.1]
  - at: 5100ms
    heal: drop both alpha.eth1
    expect:
      within: 3s
      health: { alpha.eth0: up, alpha.eth1: up }
      events: { 'alpha switch-started': 0 }
  - at: 8200ms
    fault: cut alpha.eth0
    expect:
      within: 1s
      health: { alpha.eth0: down carrier }
      carried: { 10.77.0.1: alpha.eth1 }
      answers: [10.77.0.1]
until: 9300ms
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
