# After the primary was set down, the standby has each route with its metric raised by one. Such a substitute must not
# count as a replacement of the host's own route with that metric.
#
#             client
#               │
#        ┌──────┴───────┐
#        │     left     │
#        └─┬──────────┬─┘
#     alpha.eth0  alpha.eth1
title: a substitute route does not supersede the route with the next metric
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24, 'fd77::fe/64'], probes: [10.77.0.1] }
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - default via 10.77.0.253 dev eth0 metric 1
cluster:
  nets:
    public: { targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] } }
steps:
  - { at: 3s, fault: admin-down alpha.eth0 }
  - { at: 4500ms, fault: cut alpha.eth1 }
  - { at: 8s, heal: cut alpha.eth1 }
  - { at: 8100ms, heal: admin-down alpha.eth0 }
  - at: 20s
    expect: { carried: { 10.77.0.1: alpha.eth0 }, routesKept: [alpha] }
until: 22s
