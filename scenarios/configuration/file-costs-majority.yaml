# The new configuration moves the heartbeats to a network that passes no frames, so no node can commit anything under
# it.
#
#            client 10.77.0.254
#              │
#        ┌─────┴─────────────┐
#        │        left       │
#        └─┬──────┬──────┬───┘
#        alpha  beta   gamma
title: a new configuration cuts the nodes off from each other, so each node rolls back on its own
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left }
    beta: { eth0: left, eth1: left }
    gamma: { eth0: left, eth1: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100, 10.77.0.110]
cluster:
  nets:
    public: { heartbeat: public, upDelay: 500ms }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
  packages:
    web: { nodes: [alpha, beta, gamma], resources: [{ address: 10.77.0.100, net: public }] }
    mail: { nodes: [beta, alpha], resources: [{ address: 10.77.0.110, net: public }] }
before: [drop both alpha.eth1, drop both beta.eth1, drop both gamma.eth1]
files:
  deaf:
    nets:
      public: { upDelay: 500ms }
      heart: { heartbeat: private }
    nodes:
      alpha:
        public: { primary: eth0, address: 10.77.0.1/24 }
        heart: { primary: eth1, address: 10.78.0.1/24 }
      beta:
        public: { primary: eth0, address: 10.77.0.2/24 }
        heart: { primary: eth1, address: 10.78.0.2/24 }
      gamma:
        public: { primary: eth0, address: 10.77.0.3/24 }
        heart: { primary: eth1, address: 10.78.0.3/24 }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha, mail: beta } }
  - at: 5s
    do: 'alpha: apply deaf'
  - at: 10s
    expect:
      within: 10s
      revision: { alpha: 3 settled, beta: 3 settled, gamma: 3 settled }
      holder: { web: alpha, mail: beta }
until: 20s
always:
  outage:
    10.77.0.100: 8s
    10.77.0.110: 8s
