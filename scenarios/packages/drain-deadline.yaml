# Three connections never end by themselves, and one of them is silent. The source node resets them at the deadline.
#
#        client  arbiter
#           │      │
#        ┌──┴──────┴──┐
#        │    left    │
#        └──┬──────┬──┘
#         eth0   eth0
#         alpha  beta
title: connections that outlast a drain are reset at its deadline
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
      drain: 2s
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
      within: 1900ms
      holder: { web: beta }
      draining: { alpha.web: 3, beta.web: 3 }
      traffic: { lost: 0, reset: 0 }
  - at: 5900ms
    expect:
      within: 1s
      draining: { alpha.web: null, beta.web: null }
      traffic: { lost: 0, reset: 3 }
until: 8s
