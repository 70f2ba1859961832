# beta's disk is full. On a real host, its state record already has its space and is overwritten in place. In the
# simulator, the disk accepts no writes at all, and beta sends nothing that depends on unsaved state. The other two
# nodes are a majority. Once there is space again, beta takes part as before.
#
#              client
#                │
#        ┌───────┴────────┐     ┌────────────────┐
#        │      left      │     │     heart      │
#        └─┬─────┬──────┬─┘     └─┬─────┬──────┬─┘
#        eth0   eth0   eth0      hb0   hb0    hb0
#        alpha  beta  gamma     alpha  beta  gamma
title: the disk of a node is full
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
    fault: disk-full beta
  - at: 6s
    do: 'alpha: package move web --to gamma'
    expect:
      within: 3s
      holder: { web: gamma }
  - at: 9s
    heal: disk-full beta
    expect:
      within: 3s
      coordinator: any
      peers: { alpha.beta: alive }
until: 12s
always:
  outage:
    10.77.0.100: { simulator: 100ms, kernel: 1s }
