# The fence device does not respond. The gate keeps the failed node from answering, so failover proceeds when its lease
# expires, with an alarm. Fencing is retried until it succeeds.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: fencing fails, and failover happens when the lease expires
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
      within: 3s
      holder: { web: beta }
      answers: [10.77.0.100]
  - at: 5500ms
    expect:
      within: 4s
      alarms: { beta: [fencing-failed], gamma: [fencing-failed] }
  - at: 10s
    say: The fence device is repaired.
    heal: fence-fail ports
    expect:
      within: 8s
      noAlarms: { beta: [fencing-failed], gamma: [fencing-failed] }
until: 18s
always:
  outage:
    10.77.0.100: { simulator: 1200ms, kernel: 3s }
