# alpha is in the minority and stops answering within its lease, whatever its daemon believes. beta and gamma elect a
# coordinator and serve. After the partition heals, all nodes agree and nothing moves back.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: a network partition separates the active node from the other two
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
    fault: split alpha|beta,gamma
    expect:
      within: 4s
      holder: { web: beta }
      answers: [10.77.0.100]
      peers: { beta.alpha: lost, alpha.beta: lost, beta.gamma: alive }
  - at: 10s
    heal: split alpha|beta,gamma
    expect:
      within: 3s
      coordinator: any
      holder: { web: beta }
      peers: { beta.alpha: alive, gamma.alpha: alive }
until: 13s
always:
  outage:
    10.77.0.100: { simulator: 1500ms, kernel: 2500ms }
