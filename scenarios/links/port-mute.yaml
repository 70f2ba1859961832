# The switch port of alpha's primary NIC forwards nothing from the NIC. The NIC receives frames from all the others,
# and each of them reports that it receives none from that NIC.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a switch port drops all frames from the node, but the link stays up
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
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
steps:
  - at: 2s
    fault: drop out alpha.eth0
    expect:
      within: 2500ms
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      health: { alpha.eth0: down mute, alpha.eth1: up, beta.eth0: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
      events: { 'alpha switch-started': 1, 'alpha switch-done': 1, 'beta switch-started': 0 }
  - at: 5s
    heal: drop out alpha.eth0
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
      events: { 'alpha switch-done': 1, 'beta switch-started': 0 }
until: 9100ms
always:
  outage:
    10.77.0.1: { simulator: 1200ms, kernel: 2500ms }
    'fd77::1': { simulator: 1200ms, kernel: 2500ms }
