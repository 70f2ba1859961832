# A heartbeat path that works in only one direction counts as down. gamma reaches both other nodes. Whichever node is
# the coordinator, there is never more than one owner, and soon exactly one.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: traffic between two nodes passes in one direction only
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
    fault: block alpha beta
    expect:
      within: 5s
      paths: { alpha.beta.private1: down, beta.alpha.private1: down, gamma.alpha.private1: up, gamma.beta.private1: up }
      answers: [10.77.0.100]
  - at: 11s
    heal: block alpha beta
    expect:
      within: 4s
      coordinator: any
      answers: [10.77.0.100]
      peers: { beta.alpha: alive, alpha.beta: alive }
until: 15s
always:
  outage:
    10.77.0.100: { simulator: 2s, kernel: 4s }
