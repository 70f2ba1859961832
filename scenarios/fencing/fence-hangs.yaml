# The first fence device hangs, and its agent is killed after its timeout. The second device then disables the switch
# port. Until then, no other node may take the address, because nothing removes it from the frozen node.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: a fence agent hangs, and baton tries the next one
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
  fences: { first: { shuts: ports }, second: { shuts: ports, switches: [left] } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  fence: none
  fenceAgents:
    - { command: [/lab/first], timeout: 1500ms }
    - { command: [/lab/second], timeout: 5s }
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
  - at: 4s
    fault: fence-hang first
  - at: 5s
    fault: freeze alpha
    expect:
      within: 2s
      throughout: true
      holder: { web: alpha }
  - at: 7s
    expect:
      within: 4s
      holder: { web: beta }
      answers: [10.77.0.100]
  - at: 10500ms
    heal: fence-hang first
  - at: 11s
    heal: freeze alpha
    expect:
      within: 4s
      health: { alpha.eth0: up }
      noAlarms: { alpha: [], beta: [], gamma: [] }
      holder: { web: beta }
until: 15s
always:
  outage:
    10.77.0.100: { simulator: 1s, kernel: 3s }
