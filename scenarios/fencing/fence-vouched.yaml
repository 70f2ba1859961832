# Without the gate and without a working fence device, an offline node may still have the address. The package waits
# until an operator checks the node and confirms that it is off.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: fencing fails in a cluster without the nftables gate, so the package waits for an operator
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
  fences: { ports: { shuts: ports } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  fence: none
  fenceAgents:
    - { command: [/lab/ports], timeout: 2s }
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
    fault: fence-fail ports
  - at: 5s
    fault: power-off alpha
    expect:
      within: 6s
      alarms: { beta: [fencing-failed], gamma: [fencing-failed, package-down] }
  - at: 6s
    expect:
      within: 5500ms
      throughout: true
      dark: [10.77.0.100]
  - at: 7s
    do: 'beta: node unfence alpha'
    exit: 1
  - at: 11s
    expect:
      within: 1s
      holder: { web: null }
  - at: 12s
    do: 'gamma: node fenced alpha'
    expect:
      within: 2s
      holder: { web: beta }
      answers: [10.77.0.100]
      noAlarms: { beta: [fencing-failed, package-down] }
until: 15s
always:
  outage: {}
