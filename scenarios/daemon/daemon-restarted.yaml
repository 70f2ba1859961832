# A restart leaves the kernel state unchanged, and the new daemon adopts it. No packet is lost, and addresses on the
# standby NIC stay there until the primary is up.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: batond is restarted with the addresses on the primary interface, and again with them on the standby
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
  - at: 2s
    fault: restart alpha
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
      routesKept: [alpha]
      events: { 'alpha switch-started': 0, 'beta switch-started': 0 }
  - at: 7500ms
    fault: cut alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
  - at: 9500ms
    fault: restart alpha
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      health: { alpha.eth0: down carrier, alpha.eth1: up }
      routesKept: [alpha]
  - at: 14s
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      routesKept: [alpha]
until: 17600ms
always:
  outage:
    10.77.0.1: { simulator: 50ms, kernel: 400ms }
    'fd77::1': { simulator: 50ms, kernel: 400ms }
