# delta exists only in the new configuration. The nodes are restarted with it one by one, and nodes with different
# configurations ignore each other. The old configuration keeps serving while it has the majority. Once the new one has
# the majority, no node gets a lease until all old leases have safely expired. That is the only outage.
#
#                        client
#                          │
#        ┌────────────────────────────────┐     ┌────────────────────────────────┐
#        │              left              │     │             heart              │
#        └───┬───────┬───────┬───────┬────┘     └───┬───────┬───────┬───────┬────┘
#           eth0    eth0    eth0    eth0           hb0     hb0     hb0     hb0
#          alpha    beta   gamma   delta          alpha    beta   gamma   delta
title: a node is added by restarting each node in turn with the new configuration
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
    delta: { eth0: left, hb0: heart }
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
later: &later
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
    delta:
      public: { primary: eth0, address: 10.77.0.4/24 }
      private1: { primary: hb0, address: 10.78.0.4/24 }
  packages:
    web:
      nodes: [alpha, beta, gamma, delta]
      resources: [{ address: 10.77.0.100, net: public }]
differs:
  delta: *later
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: new-file gamma
  - at: 5s
    fault: restart gamma
  - at: 9s
    expect:
      within: 2s
      throughout: true
      holder: { web: alpha }
  - at: 11s
    fault: new-file beta
  - at: 11s
    fault: restart beta
    expect:
      within: 5s
      holder: { web: beta }
      voters: { beta: [beta, delta, gamma], delta: [beta, delta, gamma] }
  - at: 16s
    fault: new-file alpha
  - at: 16s
    fault: restart alpha
    expect:
      within: 5s
      voters: { alpha: [alpha, beta, delta, gamma], delta: [alpha, beta, delta, gamma] }
      coordinator: any
      noAlarms: { alpha: [], beta: [], gamma: [], delta: [] }
until: 22s
always:
  outage:
    10.77.0.100: { simulator: 2s, kernel: 30s }
  twoHolders: 0s
