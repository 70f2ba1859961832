# Without beta and gamma there is no majority, so alpha stops web. When beta returns, alpha becomes the coordinator,
# because beta has missed the latest decisions. web starts on the node where it is placed, because being down during
# the loss of quorum is no reason to move it.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: the cluster loses its quorum for a while, and regains it
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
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
    fault: power-off beta
  - at: 7s
    do: 'alpha: package move web --to gamma'
    expect:
      within: 2s
      holder: { web: gamma }
  - at: 9s
    do: 'alpha: package move web --to alpha'
    expect:
      within: 2s
      holder: { web: alpha }
  - at: 12s
    fault: power-off gamma
    expect:
      within: 3s
      holder: { web: null }
      alarms: { alpha: [no-quorum] }
  - at: 20s
    heal: power-off beta
    expect:
      within: 6s
      coordinator: alpha
      holder: { web: alpha }
until: 28s
always:
  outage:
    10.77.0.100: { simulator: 12s, kernel: 14s }
