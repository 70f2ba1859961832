# The router answers only a few of the pings that the nodes send. That is no fault, so no alarm is raised. When it stops
# answering altogether, the nodes report that, and still mark no interface down.
#
#            router 10.77.0.254
#              │
#        ┌─────┴────┐
#        │   left   │
#        └─┬──────┬─┘
#        eth0   eth0
#        alpha  beta
title: a router that limits pings raises no alarm, but a silent one does
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    router:
      switch: left
      addresses: [10.77.0.254/24]
cluster:
  nets:
    public: { targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
steps:
  - at: 2s
    fault: limit-pings router 4
    expect:
      within: 15s
      throughout: true
      noAlarms: { alpha: [path-degraded], beta: [path-degraded] }
      health: { alpha.eth0: up, beta.eth0: up }
  - at: 18s
    fault: client-off router
    expect:
      within: 8s
      alarms: { alpha: [path-degraded], beta: [path-degraded] }
      health: { alpha.eth0: up, beta.eth0: up }
until: 27s
always:
  still: true
