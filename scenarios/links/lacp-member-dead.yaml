# The member keeps its carrier and its place in the aggregate, so the connections that hash to it fail. beta reports that it
# hears only the other member. baton names the port, and leaves its removal to the operator.
#
#            client  router
#                 │  │
#        ┌────────┴──┴────────┐
#        │        lan         │
#        └─┬────┬──────┬────┬─┘
#        eth0  eth1  eth0  eth1
#          alpha        beta
title: a member of an LACP bond drops all data, and is named
topology:
  switches: [lan]
  nodes:
    alpha: { eth0: lan, eth1: lan }
    beta: { eth0: lan, eth1: lan }
  lags:
    alpha: { bond0: { ports: [eth0, eth1], kind: lacp } }
    beta: { bond0: { ports: [eth0, eth1], kind: lacp } }
  clients:
    client: { switch: lan, addresses: [10.77.0.50/24], probes: [10.77.0.2] }
    router: { switch: lan, addresses: [10.77.0.254/24] }
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: bond0, address: 10.77.0.1/24 }
    beta:
      public: { primary: bond0, address: 10.77.0.2/24 }
steps:
  - at: 4s
    fault: drop both alpha.eth1
    expect:
      within: 6s
      ports: { alpha.bond0: { eth1: failed } }
      events: { 'alpha port-health': 1, 'beta port-health': 0 }
until: 10s
