# gamma hears no heartbeat, only the polling frames of the others, who serve on. Whoever takes them for lost and forces gamma to
# go on alone would make two holders.
#
#              client
#                │
#        ┌───────┴────────┐
#        │      left      │
#        └─┬─────┬──────┬─┘
#        eth0   eth0   eth0
#        alpha  beta  gamma
title: a server behind a closed firewall is told to go on alone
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
  # Before anybody can say why it hears none.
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
