# Each of the eight nodes has two NICs on the public network. The seven survivors are a majority, so alpha's package
# moves to beta, the next node in its list. gamma keeps its own package, and no interface failover happens.
#
#              client
#                │
#        ┌───────┴─────────────────────────────┐     ┌───────────────────────────┐
#        │                left                 │     │           heart           │
#        └─┬────┬────┬────┬─────────┬────┬─────┘     └─┬─────┬─────────────┬─────┘
#        eth0 eth1  eth0 eth1  …  eth0 eth1           hb0   hb0     …     hb0
#         alpha       beta          theta            alpha  beta          theta
title: the active node of an eight-node cluster loses power
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, eth1: left, hb0: heart }
    beta: { eth0: left, eth1: left, hb0: heart }
    gamma: { eth0: left, eth1: left, hb0: heart }
    delta: { eth0: left, eth1: left, hb0: heart }
    epsilon: { eth0: left, eth1: left, hb0: heart }
    zeta: { eth0: left, eth1: left, hb0: heart }
    eta: { eth0: left, eth1: left, hb0: heart }
    theta: { eth0: left, eth1: left, hb0: heart }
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
      public: { primary: eth0, standby: eth1, address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, standby: eth1, address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
    gamma:
      public: { primary: eth0, standby: eth1, address: 10.77.0.3/24 }
      private1: { primary: hb0, address: 10.78.0.3/24 }
    delta:
      public: { primary: eth0, standby: eth1, address: 10.77.0.4/24 }
      private1: { primary: hb0, address: 10.78.0.4/24 }
    epsilon:
      public: { primary: eth0, standby: eth1, address: 10.77.0.5/24 }
      private1: { primary: hb0, address: 10.78.0.5/24 }
    zeta:
      public: { primary: eth0, standby: eth1, address: 10.77.0.6/24 }
      private1: { primary: hb0, address: 10.78.0.6/24 }
    eta:
      public: { primary: eth0, standby: eth1, address: 10.77.0.7/24 }
      private1: { primary: hb0, address: 10.78.0.7/24 }
    theta:
      public: { primary: eth0, standby: eth1, address: 10.77.0.8/24 }
      private1: { primary: hb0, address: 10.78.0.8/24 }
  packages:
    web:
      nodes: [alpha, beta, gamma, delta, epsilon, zeta, eta, theta]
      resources: [{ address: 10.77.0.100, net: public }]
    mail:
      nodes: [gamma, delta]
      resources: [{ address: 10.77.0.101, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha, mail: gamma }
  - at: 5s
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: beta }
      answers: [10.77.0.100]
      coordinator: any
      peers:
        beta.alpha: lost
        theta.alpha: lost
        beta.theta: alive
        theta.beta: alive
        delta.eta: alive
  - at: 8s
    expect:
      within: 2s
      throughout: true
      holder: { web: beta, mail: gamma }
      health: { beta.eth0: up, theta.eth1: up }
until: 10s
always:
  still: true
  twoHolders: 0s
  outage:
    10.77.0.100: { simulator: 1200ms, kernel: 2s }
    10.77.0.101: 0s
