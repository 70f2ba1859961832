# All traffic to and from the active node is delayed by 400 ms. Its heartbeats arrive as often as before, but each
# lease has almost expired when it arrives. Intermittent service is not acceptable, so the package moves to a node that
# keeps its lease, and an alarm gives the reason. It cannot be moved back until the path is healthy.
#
#                 client
#                   │
#        ┌──────────┴────────┐
#        │        left       │
#        └─┬──────┬───────┬──┘
#        eth0   eth0    eth0
#        alpha  beta    gamma
title: the active node responds so slowly that it keeps losing its lease
labs: [simulator]
why: only the simulator can delay frames
topology:
  switches: [left]
  nodes: { alpha: { eth0: left }, beta: { eth0: left }, gamma: { eth0: left } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
    gamma:
      public: { primary: eth0, address: 10.77.0.3/24 }
  packages:
    web:
      nodes: [alpha, beta, gamma]
      failback: automatic
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: delay 400ms alpha.eth0
    expect:
      within: 4s
      holder: { web: beta }
      alarms: { alpha: [node-slow] }
  - at: 10s
    do: 'beta: package move web --to alpha'
    exit: 1
    expect:
      within: 10s
      throughout: true
      holder: { web: beta }
      answers: [10.77.0.100]
  - at: 21s
    heal: delay 400ms alpha.eth0
    expect:
      within: 20s
      noAlarms: { alpha: [] }
      holder: { web: alpha }
until: 42s
always:
  outage: { 10.77.0.100: 1200ms }
