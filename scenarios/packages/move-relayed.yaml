# The source node forwards packets to the destination node until the clients have learned the new MAC address. The second
# move is an orderly stop, which is relayed too.
#
#        client  arbiter
#           │      │
#        ┌──┴──────┴──┐
#        │    left    │
#        └──┬──────┬──┘
#         eth0   eth0
#         alpha  beta
title: a planned move loses no packet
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
      within: 2s
      holder: { web: beta }
      traffic: { lost: 0 }
  - at: 7s
    fault: stop beta
    expect:
      within: 2s
      holder: { web: alpha }
      traffic: { lost: 0 }
until: 9s
