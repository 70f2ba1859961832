# The rotation is half done: alpha and beta have both keys, and gamma has only the old one. Every daemon is restarted,
# and the rotation continues where it left off. No package moves.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: a rotation of the cluster key is interrupted halfway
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
  timing: { nodeTimeout: 20s }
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
  - at: 6s
    fault: copy-key alpha beta
  - at: 8s
    fault: restart beta
  - at: 12s
    fault: restart gamma
  - at: 16s
    fault: restart alpha
    expect:
      within: 6s
      holder: { web: alpha }
      peers:
        alpha.beta: alive
        alpha.gamma: alive
        beta.alpha: alive
        beta.gamma: alive
        gamma.alpha: alive
        gamma.beta: alive
  - at: 22s
    fault: copy-key alpha gamma
  - at: 23s
    fault: restart gamma
    expect:
      within: 8s
      peers: { alpha.gamma: alive, gamma.alpha: alive, gamma.beta: alive }
  - at: 31s
    do: 'beta: keygen --rotate --finish'
  - at: 32s
    fault: restart alpha
  - at: 36s
    fault: restart beta
  - at: 40s
    fault: copy-key beta alpha
  - at: 41s
    fault: copy-key beta gamma
    expect:
      within: 3s
      holder: { web: alpha }
  - at: 45s
    fault: restart gamma
    expect:
      within: 8s
      holder: { web: alpha }
      noAlarms: { alpha: [], beta: [], gamma: [] }
until: 54s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 300ms }
  unmoved: true
