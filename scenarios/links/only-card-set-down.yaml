# ip link set down takes all routes of a NIC along, of IPv4 without a word, and up brings back only the kernel's own. Where
# there is a standby the routes are known there; alpha has none, and must have its way out again all the same. What its
# administrator takes out while the card is up stays out.
#
#     client 10.77.0.254
#       │
#     ┌─┴────────┐
#     │   left   │
#     └─┬──────┬─┘
#      eth0   eth0
#      alpha  beta
title: the only card of a server is set down and up, and the way out is there again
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
    say: once more, too quickly to be seen down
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
