# beta's file is edited but never applied, and beta restarts. It keeps running the active configuration. Once alpha has
# restarted with the same file, both activate it, and the package moves to the only node that the file allows.
#
#          client   router
#            │        │
#        ┌───┴────────┴───┐
#        │ left           │
#        └───┬────────┬───┘
#           eth0     eth0
#          alpha     beta
title: an edited file becomes active only when both nodes have restarted with it (F8, F9)
labs: [simulator]
why: the daemon's tests start real daemons with an edited file
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.50/24]
      probes: [10.77.0.100]
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
later:
  packages:
    web:
      nodes: [beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 3s
      holder: { web: alpha }
  - at: 4s
    fault: draft-file beta
  - at: 4s
    fault: restart beta
    expect:
      within: 4s
      peers: { alpha.beta: alive }
      holder: { web: alpha }
  - at: 9s
    fault: draft-file alpha
  - at: 9s
    fault: restart alpha
    expect:
      within: 10s
      holder: { web: beta }
      noAlarms: { alpha: [], beta: [] }
until: 20s
