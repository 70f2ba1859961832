# alpha's link goes down twice, and then the switch keeps losing power. alpha has had more outages than beta,
# but beta shares the later ones, so a move would not help the clients.
#
#        client 10.77.0.50   router 10.77.0.254
#                      │       │
#                    ┌─┴───────┴─┐
#                    │   left    │
#                    └─┬───────┬─┘
#                    eth0    eth0
#                    alpha   beta
title: the switch of both nodes keeps going down, and nothing moves
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  timing: { nodeTimeout: 3100ms, heartbeat: 400ms, poll: 400ms, carrierPoll: 200ms }
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 11s
      holder: { web: alpha }
  - { at: 12s, fault: flap alpha.eth0 700ms 1s 2 }
  - { at: 16s, fault: switch-off left }
  - { at: 17s, heal: switch-off left }
  - { at: 18s, fault: switch-off left }
  - { at: 19s, heal: switch-off left }
  - { at: 20s, fault: switch-off left }
  - { at: 21s, heal: switch-off left }
  - { at: 22s, fault: switch-off left }
  - { at: 23s, heal: switch-off left }
  - { at: 24s, fault: switch-off left }
  - { at: 25s, heal: switch-off left }
  - { at: 26s, fault: switch-off left }
  - { at: 27s, heal: switch-off left }
  - at: 29s
    expect:
      within: 5s
      throughout: true
      holder: { web: alpha }
      alarms: { alpha: [flapping], beta: [flapping] }
until: 35s
