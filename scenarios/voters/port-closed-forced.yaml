# gamma receives no heartbeats, only the poll frames of the other nodes, which keep serving. An operator who assumes
# that they are down and forces gamma to run alone would cause a split brain.
#
#              client
#                │
#        ┌───────┴────────┐
#        │      left      │
#        └─┬─────┬──────┬─┘
#        eth0   eth0   eth0
#        alpha  beta  gamma
title: an operator tries to force a quorum on a node whose firewall blocks heartbeats
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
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
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: close-port gamma
  # The first attempt comes before gamma has diagnosed why it receives no heartbeats.
  - at: 7s
    do: 'gamma: cluster run --force'
    exit: 1
  - at: 9s
    expect:
      within: 3s
      alarms: { gamma: [heartbeats-blocked] }
  - at: 12s
    do: 'gamma: cluster run --force'
    exit: 1
  - at: 12s
    expect:
      within: 3s
      throughout: true
      holder: { web: alpha }
until: 16s
always:
  twoHolders: 0s
