# Both cables of a node are out. The primary returns three seconds after the standby, which is still in its up delay
# then. The routes must return to the primary with the addresses.
#
#             client
#               │
#        ┌──────┴───────┐
#        │     left     │
#        └─┬──────────┬─┘
#     alpha.eth0  alpha.eth1
title: the routes survive when the primary returns seconds after the standby
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24, 'fd77::fe/64'], probes: [10.77.0.1] }
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - 'default via fd77::fe dev eth0'
      - default via 10.77.0.254 dev eth0 table 77
      - 10.90.0.0/16 via 10.77.0.253 dev eth0
cluster:
  nets:
    public: { targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] } }
steps:
  - { at: 3s, fault: cut alpha.eth0 }
  - { at: 5s, fault: cut alpha.eth1 }
  - { at: 8s, heal: cut alpha.eth1 }
  - { at: 11s, heal: cut alpha.eth0 }
  - at: 25s
    expect: { carried: { 10.77.0.1: alpha.eth0 }, routesKept: [alpha] }
until: 27s
