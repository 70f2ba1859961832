# beta's state directory becomes read-only, as after a disk error. beta finds out when it stores the next cluster
# state, and reports that it cannot follow any order. A move to beta is then refused with that reason. gamma's
# directory becomes read-only too, but gamma finds out only when a package is already moving there, so that move is
# rolled back.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha … epsilon        alpha … epsilon
title: a package is moved to a node whose state directory is read-only
labs: [simulator]
why: only the simulator can make a state directory read-only while it is in use
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
    delta: { eth0: left, hb0: heart }
    epsilon: { eth0: left, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
    gamma:
      public: { primary: eth0, address: 10.77.0.3/24 }
      private1: { primary: hb0, address: 10.78.0.3/24 }
    delta:
      public: { primary: eth0, address: 10.77.0.4/24 }
      private1: { primary: hb0, address: 10.78.0.4/24 }
    epsilon:
      public: { primary: eth0, address: 10.77.0.5/24 }
      private1: { primary: hb0, address: 10.78.0.5/24 }
  packages:
    web:
      nodes: [alpha, beta, gamma, delta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: disk-read-only beta
  - at: 6s
    do: 'alpha: package move web --to delta'
    expect:
      within: 3s
      holder: { web: delta }
      alarms: { beta: [state-not-stored] }
  - at: 10s
    do: 'alpha: package move web --to beta'
    exit: 1
    expect:
      within: 1s
      throughout: true
      holder: { web: delta }
      answers: [10.77.0.100]
  - at: 12s
    fault: disk-read-only gamma
  - at: 13s
    do: 'alpha: package move web --to gamma'
    exit: 1
    expect:
      within: 1s
      holder: { web: delta }
  - at: 18s
    heal: disk-read-only beta
  - at: 18s
    heal: disk-read-only gamma
    expect:
      within: 5s
      noAlarms: { beta: [state-not-stored], gamma: [state-not-stored] }
  - at: 24s
    do: 'alpha: package move web --to beta'
    expect:
      within: 3s
      holder: { web: beta }
until: 28s
always:
  outage:
    10.77.0.100: { simulator: 300ms, kernel: 3s }
