# gamma is the standby node for two packages, whose active nodes fail one after the other. Three of five nodes are
# still a majority, and gamma serves both packages.
#
#                     client
#                       │
#        ┌──────────────┴───────────────┐     ┌──────────────────────────────┐
#        │             left             │     │            heart             │
#        └─┬─────┬──────┬─────┬──────┬──┘     └─┬─────┬──────┬─────┬──────┬──┘
#        eth0   eth0   eth0  eth0  eth0        hb0   hb0    hb0   hb0    hb0
#        alpha  beta  gamma  delta epsilon    alpha  beta  gamma  delta epsilon
title: two of five nodes fail, and a third takes over the packages of both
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
      probes: [10.77.0.100, 10.77.0.101]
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
      nodes: [alpha, gamma]
      resources: [{ address: 10.77.0.100, net: public }]
    mail:
      nodes: [beta, gamma]
      resources: [{ address: 10.77.0.101, net: public }]
steps:
  - at: 0s
    expect:
      within: 6s
      holder: { web: alpha, mail: beta }
  - at: 6s
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: gamma, mail: beta }
  - at: 9s
    fault: power-off beta
    expect:
      within: 3s
      holder: { web: gamma, mail: gamma }
      answers: [10.77.0.100, 10.77.0.101]
      coordinator: any
until: 12s
always:
  outage:
    10.77.0.100: { simulator: 1200ms, kernel: 2500ms }
    10.77.0.101: { simulator: 1200ms, kernel: 2500ms }
