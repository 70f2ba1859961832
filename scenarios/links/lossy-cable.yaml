# A failing optic loses 5% of the frames that alpha sends. Only that interface is blamed, and its traffic moves to the
# standby. After the repair, the alarm clears soon, but the traffic returns only after five clean minutes.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a cable loses a few frames in one direction, and is avoided until it has been clean for five minutes
labs: [simulator]
why: it waits for five minutes, and the benchmark link-quality tests the move on the kernel
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1]
      tcp: [10.77.0.1]
cluster:
  nets:
    public: { targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 8s
    fault: loss 5% alpha.eth0 out
    expect:
      within: 30s
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.2: beta.eth0 }
      health: { alpha.eth0: up lossy, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
      alarms: { alpha: [link-degraded] }
  - at: 40s
    heal: loss 5% alpha.eth0 out
    expect:
      within: 45s
      health: { alpha.eth0: up }
      noAlarms: { alpha: [], beta: [] }
  - at: 340s
    expect:
      within: 1ms
      carried: { 10.77.0.1: alpha.eth1 }
  - at: 341s
    expect:
      within: 50s
      carried: { 10.77.0.1: alpha.eth0 }
until: 391s
