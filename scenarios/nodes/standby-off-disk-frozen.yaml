# The package moves to beta, and the coordinator's role follows it. beta's disk then freezes, as during a snapshot, and
# alpha loses power. No election is needed, so beta keeps serving without a disk write.
#
#          client   router
#            │        │
#        ┌───┴────────┴───┐
#        │ left           │
#        └───┬────────┬───┘
#           eth0     eth0
#          alpha     beta
title: the standby loses power while the active node's disk is frozen (H1, H2, H3)
labs: [simulator]
why: only the simulator can freeze a state directory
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
      within: 3s
      holder: { web: alpha }
      coordinator: alpha
  - at: 4s
    do: 'alpha: package move web --to beta'
    expect:
      within: 5s
      coordinator: beta
  - at: 10s
    fault: disk-frozen beta
  - at: 10s
    fault: power-off alpha
    expect:
      within: 4s
      throughout: true
      holder: { web: beta }
until: 15s
always:
  outage:
    10.77.0.100: 10ms
