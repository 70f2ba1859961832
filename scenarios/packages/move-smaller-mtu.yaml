# The interface of beta has a smaller MTU, so relayed uploads would hang. The test of the path fails, and the connections are reset.
#
#        client  arbiter
#           │      │
#        ┌──┴──────┴──┐
#        │    left    │
#        └──┬──────┬──┘
#         eth0   eth0
#         alpha  beta
title: a planned move is not relayed to a node with a smaller MTU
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
before: [mtu beta.eth0 1400]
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
      answers: [10.77.0.100]
      draining: { beta.web: null }
      traffic: { reset: 2 }
until: 6s
always:
  outage:
    10.77.0.100: 50ms
