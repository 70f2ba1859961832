# There is no standby NIC, but the diagnosis must still be right. alpha's port drops all outgoing frames. beta reports
# that it still reaches the ping target, so alpha knows that its own NIC has failed. When the target itself fails, no
# NIC is marked down.
#
#            target and client 10.77.0.254
#              │
#        ┌─────┴────┐
#        │   left   │
#        └─┬──────┬─┘
#        eth0   eth0
#        alpha  beta
title: each node has one interface, and a ping target shows which one has failed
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
