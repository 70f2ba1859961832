# beta is dead but was not removed, so both alpha and gamma are needed for a quorum. gamma runs the package and may be
# the coordinator. Its package is moved away, it gives up its vote while it is still running, and alpha continues
# alone.
#
#                    client
#                      │
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └───┬───────┬───────┬────┘     └───┬───────┬───────┬────┘
#           eth0    eth0    eth0           hb0     hb0     hb0
#          alpha    beta   gamma          alpha    beta   gamma
title: one node has failed, a second is removed, and the third keeps serving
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
      nodes: [gamma, alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: gamma }
  - at: 5s
    fault: power-off beta
  - at: 8s
    do: 'gamma: node halt gamma'
    expect:
      within: 2s
      holder: { web: alpha }
  - at: 10s
    do: 'gamma: node remove gamma'
    expect:
      within: 4s
      voters: { alpha: [alpha] }
  - at: 14s
    fault: stop gamma
  - at: 15s
    expect:
      within: 3s
      throughout: true
      holder: { web: alpha }
  - at: 18s
    do: 'alpha: node remove beta'
  - at: 20s
    heal: power-off beta
    expect:
      within: 5s
      throughout: true
      holder: { web: alpha }
until: 26s
always:
  outage:
    10.77.0.100: { simulator: 500ms, kernel: 1s }
  twoHolders: 0s
