# `ip link set down` removes all routes of a NIC, for IPv4 without any notification, and `up` restores only the
# kernel's own. With a standby NIC, the routes would live on there. alpha has none, but must still get its default
# route back. Routes that an administrator removes while the NIC is up are not restored. alpha has a package, because a
# node that only monitors its links restores nothing.
#
#     client 10.77.0.254
#       │
#     ┌─┴────────┐
#     │   left   │
#     └─┬──────┬─┘
#      eth0   eth0
#      alpha  beta
title: the only interface of a node is set down and up, and its default route is restored
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 'fd77::fe/64']
      probes: [10.77.0.1]
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - default via 10.77.0.253 dev eth0 metric 50
      - 10.88.0.0/16 via 10.77.0.254 dev eth0
      - default via 10.77.0.254 dev eth0 table 77
      - default via fd77::fe dev eth0
cluster:
  nets:
    public: { targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, address: [10.77.0.2/24, 'fd77::2/64'] }
  quorum: none
  packages:
    web: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public }] }
steps:
  - at: 2500ms
    fault: admin-down alpha.eth0
  - at: 2700ms
    heal: admin-down alpha.eth0
    expect:
      within: 4s
      routesKept: [alpha]
      answers: [10.77.0.1]
  - at: 7s
    say: The interface is set down and up again, too quickly for baton to see it down.
    fault: admin-down alpha.eth0
  - at: 7001ms
    heal: admin-down alpha.eth0
  - at: 11s
    expect:
      within: 2s
      throughout: true
      routesKept: [alpha]
      noAlarms: { alpha: [] }
until: 13100ms
always: {}
