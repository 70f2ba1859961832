# Two of three nodes are retired as docs/configuring/quorum.md describes: each is halted, then removed, and only then
# shut down. Each takes its vote with it, so the last node needs no other. That node then gets a configuration file
# that lists only itself.
#
#                    client
#                      │
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └───┬───────┬───────┬────┘     └───┬───────┬───────┬────┘
#           eth0    eth0    eth0           hb0     hb0     hb0
#          alpha    beta   gamma          alpha    beta   gamma
title: two of three nodes are removed one after another, and the last one keeps serving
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
later:
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
  packages:
    web:
      nodes: [alpha]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    do: 'alpha: node remove beta'
    exit: 1
  - at: 5s
    do: 'alpha: node halt beta'
  - at: 6s
    do: 'alpha: node remove beta'
    expect:
      within: 4s
      voters: { alpha: [alpha, gamma] }
  - at: 10s
    fault: stop beta
  - at: 11s
    do: 'alpha: node halt gamma'
  - at: 12s
    do: 'alpha: node remove gamma'
    expect:
      within: 4s
      voters: { alpha: [alpha] }
  - at: 16s
    fault: stop gamma
  - at: 17s
    expect:
      within: 3s
      throughout: true
      holder: { web: alpha }
      coordinator: alpha
  - at: 21s
    do: 'alpha: node remove alpha'
    exit: 1
  - at: 21s
    fault: new-file alpha
  - at: 21s
    fault: restart alpha
    expect:
      within: 10s
      holder: { web: alpha }
      noAlarms: { alpha: [] }
until: 32s
always:
  outage:
    10.77.0.100: { simulator: 2s, kernel: 30s }
  twoHolders: 0s
