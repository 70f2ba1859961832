# The only heartbeat path loses a fifth of its frames for a minute. Lost messages are resent immediately, and baton
# confirms the peers' neighbor entries to the kernel. No lease expires, no election starts, and no node is fenced.
#
#             client
#               │
#        ┌──────┴───────┐
#        │     left     │
#        └─┬────┬─────┬─┘
#        eth0  eth0  eth0
#        alpha beta gamma
title: the only heartbeat network of three nodes loses 20% of its frames for a minute
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  fences: { ports: { shuts: ports } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  fenceAgents:
    - { command: [/lab/ports], timeout: 2s }
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
    gamma:
      public: { primary: eth0, address: 10.77.0.3/24 }
  packages:
    web:
      nodes: [gamma, beta, alpha]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: gamma }
  - at: 6s
    fault: loss 10%
    expect:
      within: 60s
      events: { alpha fencing: 0, alpha role: 0, beta role: 0, gamma role: 0, gamma lease: 0 }
  - at: 66s
    heal: loss 10%
    expect:
      within: 2s
      holder: { web: gamma }
until: 68s
always:
  still: true
  unmoved: true
