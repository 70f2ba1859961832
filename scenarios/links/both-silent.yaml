# alpha receives nothing on either NIC. It cannot tell whether its NICs or the network have failed, so it marks neither
# NIC down and nothing moves. When one port works again, alpha decides by what it receives there.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: both switch ports of a node stop forwarding, but the links stay up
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
    fault: drop both alpha.eth0
  - at: 2s
    fault: drop both alpha.eth1
  - at: 3500ms
    expect:
      within: 1500ms
      health: { alpha.eth0: up isolated, alpha.eth1: up isolated, beta.eth0: up, beta.eth1: up }
      carried: { 10.77.0.1: alpha.eth0 }
      events: { 'alpha switch-started': 0, 'beta switch-started': 0 }
  - at: 5100ms
    heal: drop both alpha.eth1
    expect:
      within: 3s
      health: { alpha.eth0: down silent, alpha.eth1: up }
      carried: { 10.77.0.1: alpha.eth1 }
      answers: [10.77.0.1]
  - at: 8200ms
    heal: drop both alpha.eth0
    expect:
      within: 3500ms
      health: { alpha.eth0: up, alpha.eth1: up }
      carried: { 10.77.0.1: alpha.eth0 }
until: 11800ms
always: {}
