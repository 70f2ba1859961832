# gamma is powered off while the key is replaced. As long as the other nodes have both keys, gamma is accepted when it
# returns, and an alarm names it as having the old key. Once they have only the new key, gamma is rejected until it
# gets their key file.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: a node is offline while the cluster key is rotated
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
    fault: power-off gamma
  - at: 7s
    do: 'alpha: keygen --rotate'
  - at: 8s
    fault: copy-key alpha beta
  - at: 10s
    heal: power-off gamma
    expect:
      within: 8s
      peers: { alpha.gamma: alive, beta.gamma: alive, gamma.alpha: alive, gamma.beta: alive }
  - at: 18s
    do: 'alpha: keygen --rotate --finish'
    exit: 1
    expect:
      within: 12s
      alarms: { alpha: [key-old], beta: [key-old], gamma: [key-newer] }
  - at: 30s
    fault: power-off gamma
  - at: 32s
    do: 'alpha: keygen --rotate --finish --force'
  - at: 33s
    fault: copy-key alpha beta
  - at: 46s
    heal: power-off gamma
    expect:
      within: 8s
      alarms: { alpha: [other-key], beta: [other-key] }
      peers: { gamma.alpha: unheard, gamma.beta: unheard }
  - at: 54s
    fault: copy-key alpha gamma
    expect:
      within: 3s
      alarms: { gamma: [key-file] }
  - at: 57s
    fault: restart gamma
    expect:
      within: 10s
      peers: { alpha.gamma: alive, beta.gamma: alive, gamma.alpha: alive, gamma.beta: alive }
      noAlarms: { alpha: [other-key, key-old], beta: [other-key, key-old], gamma: [key-file, key-newer] }
until: 68s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  unmoved: true
