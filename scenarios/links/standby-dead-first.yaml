# When the primary loses its cable, there is no working NIC to fail over to, so the address stays where it is. The
# standby takes over as soon as it recovers.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: the standby interface fails first, and then the primary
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
  - at: 1500ms
    fault: cut alpha.eth1
    expect:
      within: 1s
      health: { alpha.eth1: down carrier, alpha.eth0: up }
      carried: { 10.77.0.1: alpha.eth0 }
      answers: [10.77.0.1]
      events: { 'alpha switch-started': 0 }
  - at: 3s
    fault: cut alpha.eth0
    expect:
      within: 1s
      health: { alpha.eth0: down carrier, alpha.eth1: down carrier }
      carried: { 10.77.0.1: alpha.eth0 }
      events: { 'alpha switch-started': 0 }
  - at: 4500ms
    heal: cut alpha.eth1
    expect:
      within: 2500ms
      carried: { 10.77.0.1: alpha.eth1 }
      answers: [10.77.0.1]
      events: { 'alpha switch-done': 1 }
until: 7100ms
always: {}
