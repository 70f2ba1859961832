# The three voters stay three when one node fails, so two of three continue. The last node has only one vote of three,
# and does not serve until another node returns.
#
#                    client
#                      │
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └───┬───────┬───────┬────┘     └───┬───────┬───────┬────┘
#           eth0    eth0    eth0           hb0     hb0     hb0
#          alpha    beta   gamma          alpha    beta   gamma
title: three nodes fail one after another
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
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: beta }
  - at: 8s
    expect:
      within: 2s
      throughout: true
      voters: { beta: [alpha, beta, gamma], gamma: [alpha, beta, gamma] }
  - at: 10s
    fault: power-off beta
    expect:
      within: 2s
      dark: [10.77.0.100]
  - at: 12s
    expect:
      within: 2s
      throughout: true
      dark: [10.77.0.100]
      waiting: { gamma: voters }
  - at: 14s
    heal: power-off alpha
    expect:
      within: 6s
      answers: [10.77.0.100]
until: 21s
always:
  twoHolders: 0s
