# A route that an administrator removes while the NIC is up is not restored. An alarm still reports that nothing beyond
# the router is reachable, as it does when the router itself stops answering.
#
#     client 10.77.0.254
#       │
#     ┌─┴────────┐
#     │   left   │
#     └─┬──────┬─┘
#      eth0   eth0
#      alpha  beta
title: a node loses its default route and raises an alarm
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
  routes:
    alpha: [default via 10.77.0.254 dev eth0]
cluster:
  nets:
    public: { targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
steps:
  - at: 1s
    fault: client-off client
  - at: 9s
    expect:
      within: 3s
      alarms: { alpha: [no-way-out] }
      noAlarms: { beta: [no-way-out] }
  - at: 12100ms
    heal: client-off client
    expect:
      within: 4s
      noAlarms: { alpha: [] }
  - at: 16200ms
    say: An administrator removes the default route.
    fault: remove-route alpha default
    expect:
      within: 9s
      alarms: { alpha: [no-way-out] }
  - at: 25300ms
    heal: remove-route alpha default
    expect:
      within: 3s
      noAlarms: { alpha: [] }
      routesKept: [alpha]
until: 28400ms
always: {}
