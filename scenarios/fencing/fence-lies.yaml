# The fence device falsely reports that the node is fenced, which baton cannot detect. The address has two owners until
# the old owner's lease expires and its gate closes. Agents that verify the result, like the ones in the fence-agents
# package, are worth the extra time.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: a fence device falsely reports success, and the nftables gate limits the damage
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
  fences: { ports: { takes: 20ms } }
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
  - at: 4s
    fault: fence-lie ports
  - at: 5s
    fault: split beta|alpha,gamma
    expect:
      within: 4s
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 10s
    heal: split beta|alpha,gamma
    expect:
      within: 4s
      coordinator: any
      holder: { web: alpha }
      noAlarms: { alpha: [fencing-failed], beta: [], gamma: [] }
until: 15s
always:
  twoHolders: 2s
  excused: [S1, S9, S11]
  outage:
    10.77.0.100: { simulator: 3s, kernel: 4s }
