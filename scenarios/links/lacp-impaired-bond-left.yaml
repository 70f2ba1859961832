# The member carries neither the heartbeats nor the pings, so alpha's bond stays up, but some connections fail. With
# `bondPorts: steer`, the package moves to beta, whose members are all shown to work.
#
#            client  router
#                 │  │
#        ┌────────┴──┴────────┐
#        │        lan         │
#        └─┬────┬──────┬────┬─┘
#        eth0  eth1  eth0  eth1
#          alpha        beta
title: a package leaves an LACP bond that has a dead member
topology:
  switches: [lan]
  nodes:
    alpha: { eth0: lan, eth1: lan }
    beta: { eth0: lan, eth1: lan }
  lags:
    alpha: { bond0: { ports: [eth0, eth1], kind: lacp } }
    beta: { bond0: { ports: [eth0, eth1], kind: lacp } }
  clients:
    client: { switch: lan, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: lan, addresses: [10.77.0.254/24] }
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], bondPorts: steer }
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
    fault: drop both alpha.eth1
    expect:
      within: 8s
      ports: { alpha.bond0: { eth1: failed } }
      holder: { web: beta }
      answers: [10.77.0.100]
until: 13s
