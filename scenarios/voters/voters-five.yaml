# The five voters stay five when one node fails, and shrink to three when a second fails. Two of the five nodes can
# therefore keep serving if the others fail one after another.
#
#                            client
#                              │
#        ┌────────────────────────────────────────┐     ┌────────────────────────────────────────┐
#        │                  left                  │     │                 heart                  │
#        └───┬───────┬───────┬───────┬───────┬────┘     └───┬───────┬───────┬───────┬───────┬────┘
#           eth0    eth0    eth0    eth0    eth0           hb0     hb0     hb0     hb0     hb0
#          alpha    beta   gamma   delta  epsilon         alpha    beta   gamma   delta  epsilon
title: five nodes fail one after another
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
      nodes: [alpha, beta, gamma, delta, epsilon]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: power-off epsilon
  - at: 10s
    fault: power-off delta
    expect:
      within: 5s
      voters: { alpha: [alpha, beta, gamma], gamma: [alpha, beta, gamma] }
  - at: 15s
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: beta }
  - at: 18s
    expect:
      within: 3s
      throughout: true
      holder: { web: beta }
  - at: 21s
    heal: power-off delta
    expect:
      within: 5s
      voters: { beta: [beta, delta, gamma], delta: [beta, delta, gamma] }
until: 27s
always:
  twoHolders: 0s
