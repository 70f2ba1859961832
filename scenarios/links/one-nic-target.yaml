# There is nothing to switch to, but the verdict must be right. alpha's port passes nothing out: beta, which
# still reaches the target, says so, and alpha knows that its own NIC is at fault. When the target itself dies
# nobody is condemned.
#
#            target and client 10.77.0.254
#              │
#        ┌─────┴────┐
#        │   left   │
#        └─┬──────┬─┘
#        eth0   eth0
#        alpha  beta
title: one NIC per node, and a target says whose fault it is
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1, 10.77.0.2]
cluster:
  nets:
    public: { targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
steps:
  - at: 2s
    fault: drop out alpha.eth0
    expect:
      within: 2500ms
      health: { alpha.eth0: down unreachable, beta.eth0: up }
      carried: { 10.77.0.1: alpha.eth0 }
      answers: [10.77.0.2]
  - at: 5s
    heal: drop out alpha.eth0
    expect:
      within: 3s
      health: { alpha.eth0: up, beta.eth0: up }
      answers: [10.77.0.1]
  - at: 8200ms
    fault: client-off client
  - at: 9s
    expect:
      within: 3s
      throughout: true
      health: { alpha.eth0: up, beta.eth0: up }
until: 12100ms
always:
  still: true
