# This is cable-pulled with IPv6 only. The address must work immediately, without duplicate address detection, and the
# routes must not stay behind on the failed NIC.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a cable is pulled on an IPv6 network
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: left
      addresses: ['fd77::fe/64']
      probes: ['fd77::1']
      tcp: ['fd77::1']
  routes:
    alpha:
      - default via fd77::fe dev eth0
      - fd88::/48 via fd77::fe dev eth0 metric 50
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 'fd77::1/64' }
    beta:
      public: { primary: eth0, standby: [eth1], address: 'fd77::2/64' }
steps:
  - at: 1500ms
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 'fd77::1': alpha.eth1 }
      health: { alpha.eth0: down carrier, alpha.eth1: up }
      routesKept: [alpha]
      answers: ['fd77::1']
      events: { 'alpha switch-started': 1, 'alpha switch-done': 1, 'beta switch-started': 0 }
  - at: 3s
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
      routesKept: [alpha]
      answers: ['fd77::1']
      events: { 'alpha switch-done': 1, 'beta switch-started': 0 }
until: 6600ms
always:
  outage:
    'fd77::1': { simulator: 30ms, kernel: 300ms }
