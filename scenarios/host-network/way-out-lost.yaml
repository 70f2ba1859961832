# What an administrator takes out while the card is up stays out; that nobody beyond the router is reached any more is said all
# the same, and when the router itself is silent, too.
#
#     client 10.77.0.254
#       │
#     ┌─┴────────┐
#     │   left   │
#     └─┬──────┬─┘
#      eth0   eth0
#      alpha  beta
title: a server has no way out any more, and says so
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
    say: the administrator takes the default route out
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
