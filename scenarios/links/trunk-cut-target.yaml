# Each half of the network still works by itself, and the ping target is on the left switch. alpha's primary NIC is on
# the left, so it stays. beta's primary is on the right, so it fails over to its NIC on the left, and fails back when
# the trunk is repaired.
#
#            target and client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta      beta's primary is eth1
title: the link between two switches is cut, and a ping target shows which side to use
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
      probes: [10.77.0.1, 10.77.0.2]
      tcp: [10.77.0.1, 10.77.0.2]
cluster:
  nets:
    public: { targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth1, standby: [eth0], address: 10.77.0.2/24 }
steps:
  - at: 2s
    fault: trunk left-right
    expect:
      within: 2500ms
      health: { alpha.eth0: up, alpha.eth1: down unreachable, beta.eth0: up, beta.eth1: down unreachable }
      carried: { 10.77.0.1: alpha.eth0, 10.77.0.2: beta.eth0 }
      answers: [10.77.0.1, 10.77.0.2]
      events: { 'alpha switch-started': 0, 'beta switch-done': 1 }
  - at: 5s
    heal: trunk left-right
    expect:
      within: 4s
      health: { alpha.eth0: up, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
      carried: { 10.77.0.1: alpha.eth0, 10.77.0.2: beta.eth1 }
      answers: [10.77.0.1, 10.77.0.2]
      events: { 'alpha switch-started': 0, 'beta switch-done': 1 }
until: 9100ms
always:
  outage:
    10.77.0.1: { simulator: 10ms, kernel: 200ms }
    10.77.0.2: { simulator: 1200ms, kernel: 2500ms }
