# A new key is added on alpha and copied to the other nodes one by one. The old key is removed once all nodes have the
# new one. No heartbeat is lost.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: the cluster key is rotated
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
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
    do: 'alpha: keygen --rotate'
  - at: 7s
    do: 'alpha: keygen --rotate'
    exit: 1
  - at: 8s
    do: 'alpha: keygen --rotate --finish'
    exit: 1
    fault: copy-key alpha beta
  - at: 11s
    fault: copy-key alpha gamma
    expect:
      within: 4s
      events: { alpha keys: 2, beta keys: 2, gamma keys: 3 }
  - at: 15s
    do: 'alpha: keygen --rotate --finish'
  - at: 16s
    fault: copy-key alpha beta
  - at: 17s
    fault: copy-key alpha gamma
    expect:
      within: 4s
      events: { gamma keys: 1 }
      peers:
        alpha.beta: alive
        alpha.gamma: alive
        beta.alpha: alive
        beta.gamma: alive
        gamma.alpha: alive
        gamma.beta: alive
  - at: 21s
    expect:
      within: 1s
      throughout: true
      noAlarms: { alpha: [], beta: [], gamma: [] }
      holder: { web: alpha }
until: 23s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  unmoved: true
  still: true
