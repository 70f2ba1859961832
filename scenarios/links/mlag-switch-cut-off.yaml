# Two switches share the aggregates. One loses its way to the router, but still connects the nodes, so each node hears
# every member of the other. Only the pings through single members show the fault.
#
#                              client  router
#                                   │  │
#        ┌──────────┐  trunk   ┌────┴──┴──┐
#        │   edge   ├──────────┤   lan    │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: one switch of an MLAG pair is cut off, and its members are named
topology:
  switches: [lan, edge]
  trunks: [lan-edge]
  nodes:
    alpha: { eth0: edge, eth1: lan }
    beta: { eth0: edge, eth1: lan }
  lags:
    alpha: { bond0: { ports: [eth0, eth1], kind: lacp } }
    beta: { bond0: { ports: [eth0, eth1], kind: lacp } }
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
  - at: 5s
    fault: trunk lan-edge
    expect:
      within: 15s
      ports: { alpha.bond0: { eth0: failed, eth1: active }, beta.bond0: { eth0: failed, eth1: active } }
until: 20s
