# The active node is also the coordinator. The others elect a new one long before nodeTimeout, which must not fence the
# node any earlier for that. The node survives a pause, and is fenced when it dies.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: a silent coordinator is fenced after nodeTimeout, and no earlier
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
  fences: { ports: { shuts: ports, takes: 20ms } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  timing: { nodeTimeout: 3s }
  fenceAgents:
    - { command: [/lab/ports], timeout: 5s }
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
      nodes: [beta, alpha, gamma]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: beta }
  - at: 6s
    fault: freeze-for beta 2200ms
    expect:
      within: 4s
      throughout: true
      holder: { web: beta }
  - { at: 13s, fault: fence-slow ports 300ms }
  - at: 14s
    fault: power-off beta
    expect:
      within: 4s
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 19s
    expect:
      within: 1s
      noAlarms: { alpha: [fencing-failed, package-down], gamma: [fencing-failed, package-down] }
      peers: { alpha.beta: lost }
until: 20s
always:
  outage:
    10.77.0.100: { simulator: 3100ms, kernel: 4500ms }
