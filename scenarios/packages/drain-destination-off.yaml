# The source node still has the addresses and its connections, so the package returns there once the lease of the
# destination node has expired.
#
#        client  arbiter
#           │      │
#        ┌──┴──────┴──┐
#        │    left    │
#        └──┬──────┬──┘
#         eth0   eth0
#         alpha  beta
title: the destination node loses power during a drain, and the drained connections survive
labs: [simulator]
why: only simulated clients have requests and sessions
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, fd77::fe/64]
      probes: [10.77.0.100]
      requests: [10.77.0.100, fd77::100]
      sessions:
        - { to: 10.77.0.100, count: 2, every: 20ms }
        - { to: 'fd77::100', count: 1 }
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: [10.77.0.1/24, fd77::1/64] }
    beta:
      public: { primary: eth0, address: [10.77.0.2/24, fd77::2/64] }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      drain: 30s
      resources:
        - { address: 10.77.0.100, net: public }
        - { address: 'fd77::100', net: public }
steps:
  - at: 0s
    expect:
      within: 4s
      holder: { web: alpha }
  - at: 4s
    ask: 'alpha: package move web --to beta'
    expect:
      within: 1s
      holder: { web: beta }
      draining: { beta.web: 3 }
  - at: 5s
    fault: power-off beta
    expect:
      within: 4s
      holder: { web: alpha }
      draining: { alpha.web: null }
      answers: [10.77.0.100]
      traffic: { reset: 0 }
until: 9s
