# With `onArbiterLoss: keep`, alpha is the only voter after beta has stopped. It keeps answering while its daemon is
# frozen or dead, even after beta is back. Once beta votes again, a frozen daemon causes an ordinary failover.
#
#          client   router   etcd
#            │        │       │
#        ┌───┴────────┴───────┴───┐
#        │ left                   │
#        └───┬────────┬───────────┘
#           eth0     eth0
#          alpha     beta
title: the only voter keeps serving without its daemon, and returns to leases for its peer (O2, O3, O4, O5)
labs: [simulator]
why: it tests only membership rules, and maintenance mode tests the open gate on the kernel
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
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } }, onArbiterLoss: keep, startWait: 1s }
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: stop beta
    expect: { within: 4s, voters: { alpha: [alpha] } }
  - at: 9s
    fault: freeze-for alpha 3s
    expect: { within: 5s, throughout: true, holder: { web: alpha } }
  - at: 14s
    fault: restart alpha
    expect: { within: 3s, throughout: true, holder: { web: alpha } }
  - at: 17s
    fault: kill alpha
    expect: { within: 35s, throughout: true, holder: { web: alpha } }
  - at: 52s
    fault: start beta
    expect: { within: 3s, throughout: true, holder: { web: alpha } }
  - at: 55s
    fault: disk-slow alpha 100
  - at: 55s
    heal: kill alpha
    expect: { within: 6s, throughout: true, holder: { web: alpha } }
  - at: 61s
    heal: disk-slow alpha 100
    expect: { within: 6s, voters: { alpha: ['@arbiter', alpha, beta] } }
  - at: 68s
    fault: freeze alpha
    expect: { within: 3s, holder: { web: beta } }
until: 72s
