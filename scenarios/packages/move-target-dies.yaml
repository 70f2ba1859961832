# An operator moves the package, and the destination node loses power at that moment. The cluster waits no longer than
# for any failed node, the package runs on its old node, and the operator gets an error. Then all packages are moved
# off that node, and the destination fails again.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: the destination node fails just as a planned move begins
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
      nodes: [alpha, gamma, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    ask: 'alpha: package move web --to gamma'
  - at: 5010ms
    fault: power-off gamma
    expect:
      within: 3s
      holder: { web: alpha }
  - at: 10s
    heal: power-off gamma
    expect:
      within: 6s
      peers: { alpha.gamma: alive, beta.gamma: alive }
  - at: 18s
    ask: 'beta: node halt alpha'
  - at: 18010ms
    fault: power-off gamma
    expect:
      within: 8s
      holder: { web: beta }
until: 28s
always:
  outage:
    10.77.0.100: { simulator: 1100ms, kernel: 3s }
