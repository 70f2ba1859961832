# The member carries beta's heartbeats and ordinary polls. The polls of the other member say that alpha serves and reaches
# the router, so beta does not take over.
#
#            client  router
#                 │  │
#        ┌────────┴──┴────────┐
#        │        lan         │
#        └─┬────┬──────┬────┬─┘
#        eth0  eth1  eth0  eth1
#          alpha        beta
title: a dead LACP member on the idle standby causes no split brain
topology:
  switches: [lan]
  nodes:
    alpha: { eth0: lan, eth1: lan }
    beta: { eth0: lan, eth1: lan }
  lags:
    alpha: { bond0: { ports: [eth0, eth1], kind: lacp, hash: 6 } }
    beta: { bond0: { ports: [eth0, eth1], kind: lacp, hash: 6 } }
  clients:
    client: { switch: lan, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: lan, addresses: [10.77.0.254/24] }
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: bond0, address: 10.77.0.1/24 }
    beta:
      public: { primary: bond0, address: 10.77.0.2/24 }
  quorum: none
  onTargetLoss: keep
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: drop both beta.eth0
  - at: 10s
    expect:
      within: 1s
      ports: { beta.bond0: { eth0: failed } }
      holder: { web: alpha }
      answers: [10.77.0.100]
until: 11s
