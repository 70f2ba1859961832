# The standby is a virtual machine, and is rolled back to a snapshot with memory. Its peer would drop its messages as
# replays, so batond begins a new run. The standby then takes over when the active node loses power.
#
#         client   router
#           │        │
#        ┌──┴────────┴──┐
#        │     left     │
#        └──┬────────┬──┘
#          eth0     eth0
#         alpha     beta
title: a machine that is rolled back to a snapshot rejoins, and takes over (P4)
labs: [simulator]
why: a network namespace has no snapshot of a process's memory
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.50/24]
      probes: [10.77.0.100]
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  onTargetLoss: keep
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
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: snapshot beta
  - at: 14s
    fault: roll-back beta
    expect: { within: 3s, throughout: true, holder: { web: alpha } }
  - at: 18s
    expect: { within: 1s, peers: { alpha.beta: alive } }
  - at: 20s
    fault: power-off alpha
    expect: { within: 3s, holder: { web: beta } }
until: 24s
