# This is cable-pulled with IPv4 and IPv6 together, a secondary address, and a permanent neighbor entry. Routes of
# every kind must be preserved: two default routes with different metrics, and routes with another table, a source, an
# MTU or the on-link flag.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a cable is pulled on a node with IPv4, IPv6 and many routes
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
      probes: [10.77.0.1, 10.77.0.11, 'fd77::1']
      tcp: [10.77.0.1, 'fd77::1']
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - default via 10.77.0.253 dev eth0 metric 200
      - 10.88.0.0/16 via 10.77.0.254 dev eth0 metric 50 src 10.77.0.11
      - 10.89.0.0/16 via 10.99.0.1 dev eth0 mtu 1400 onlink
      - 10.90.0.0/16 dev eth0
      - default via 10.77.0.254 dev eth0 table 100
      - default via fd77::fe dev eth0
      - fd88::/48 via fd77::fe dev eth0 metric 50 src fd77::1
      - fd89::/48 via fd77::fe dev eth0 mtu 1400
      - default via fd77::fe dev eth0 table 100
  neighbours:
    alpha: [10.77.0.253 lladdr 02:00:00:00:00:fd dev eth0]
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 10.77.0.11/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
steps:
  - at: 1500ms
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.11: alpha.eth1, 'fd77::1': alpha.eth1 }
      health: { alpha.eth0: down carrier, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.77.0.11, 'fd77::1']
      events: { 'alpha switch-started': 1, 'alpha switch-done': 1, 'beta switch-started': 0 }
  - at: 3s
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 10.77.0.1: alpha.eth0, 10.77.0.11: alpha.eth0, 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 10.77.0.11, 'fd77::1']
      events: { 'alpha switch-done': 1, 'beta switch-started': 0 }
until: 6600ms
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
    10.77.0.11: { simulator: 30ms, kernel: 300ms }
    'fd77::1': { simulator: 30ms, kernel: 300ms }
