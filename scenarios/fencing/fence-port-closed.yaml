# With `fence: none`, nothing removes the address from a frozen node, so it keeps answering. beta therefore takes over
# only after alpha's switch port is disabled. When alpha resumes, it releases the address behind the disabled port, and
# the port is enabled again.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: the switch port of a frozen active node is disabled before failover, and enabled again later
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
  fences: { ports: { shuts: ports, switches: [left], takes: 300ms } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  fence: none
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
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: freeze alpha
    expect:
      within: 4s
      holder: { web: beta }
      answers: [10.77.0.100]
  - at: 9s
    heal: freeze alpha
    expect:
      within: 4s
      health: { alpha.eth0: up }
      noAlarms: { alpha: [], beta: [], gamma: [] }
  - at: 13s
    expect:
      within: 1s
      throughout: true
      holder: { web: beta }
      peers: { beta.alpha: alive, alpha.beta: alive }
      coordinator: any
until: 14s
always:
  outage:
    10.77.0.100: { simulator: 1s, kernel: 3s }
