# Three nodes become two with an arbiter. The nodes that stay are a majority of the voters, so gamma keeps its vote and
# is stopped last. The cluster serves under the old configuration until the second remaining node is restarted.
#
#                client, third (the arbiter)
#                      │
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └───┬───────┬───────┬────┘     └───┬───────┬───────┬────┘
#           eth0    eth0    eth0           hb0     hb0     hb0
#          alpha    beta   gamma          alpha    beta   gamma
title: a three-node cluster is changed to two nodes and an arbiter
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
    third:
      switch: left
      addresses: [10.77.0.9/24]
  arbiter: third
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
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: new-file beta
  - at: 5s
    fault: restart beta
  - at: 9s
    expect:
      within: 2s
      throughout: true
      holder: { web: alpha }
  - at: 11s
    fault: new-file alpha
  - at: 11s
    fault: restart alpha
    expect:
      within: 6s
      holder: { web: alpha }
      voters: { alpha: [alpha, beta, '@arbiter'], beta: [alpha, beta, '@arbiter'] }
  - at: 18s
    fault: stop gamma
    expect:
      within: 5s
      noAlarms: { alpha: [], beta: [] }
until: 24s
always:
  outage:
    10.77.0.100: { simulator: 3s, kernel: 30s }
  twoHolders: 0s
