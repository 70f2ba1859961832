# `ip link set down` immediately removes the IPv6 addresses and all routes from a NIC. baton therefore moves the
# configuration that it saw earlier, not what is left on the NIC.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: an administrator sets the primary interface down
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
      - default via fd77::fe dev eth0
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
steps:
  - at: 1500ms
    fault: admin-down alpha.eth0
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      health: { alpha.eth0: down admin, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
  - at: 3s
    heal: admin-down alpha.eth0
    expect:
      within: 4500ms
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up }
      routesKept: [alpha]
until: 7600ms
always:
  outage:
    10.77.0.1: { simulator: 50ms, kernel: 400ms }
    'fd77::1': { simulator: 50ms, kernel: 400ms }
