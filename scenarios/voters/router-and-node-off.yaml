# The pair has the settings that `baton init` writes. The router is its only ping target, and is away while first the
# standby and then the active node lose power. The client on the same switch is still served.
#
#         client   router
#           │        │
#        ┌──┴────────┴──┐
#        │     left     │
#        └──┬────────┬──┘
#          eth0     eth0
#         alpha     beta
title: the last node serves while its router is away (O11)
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
    fault: client-off router
  - at: 6s
    fault: power-off beta
    expect: { within: 3s, throughout: true, holder: { web: alpha } }
  - at: 10s
    heal: power-off beta
    expect: { within: 5s, peers: { alpha.beta: alive }, holder: { web: alpha } }
  - at: 16s
    fault: power-off alpha
    expect: { within: 3s, holder: { web: beta } }
until: 20s
