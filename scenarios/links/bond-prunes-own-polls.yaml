# Some cards, such as Intel's X710, discard frames with their own source address, so a backup port hears only the peer.
# It is not deaf, and the peer's polls show when the switch of the active ports loses its uplink.
#
#                              client  router
#                                   │  │
#        ┌──────────┐  trunk   ┌────┴──┴──┐
#        │   edge   ├──────────┤   lan    │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: backup ports that discard their own node's polls are tested with those of the peer
labs: [simulator]
why: only the simulator has the fault prune-source
topology:
  switches: [lan, edge]
  trunks: [lan-edge]
  nodes:
    alpha: { eth0: edge, eth1: lan }
    beta: { eth0: edge, eth1: lan }
  lags:
    alpha: { bond0: { ports: [eth0, eth1] } }
    beta: { bond0: { ports: [eth0, eth1] } }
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
  - at: 3s
    fault: prune-source alpha.eth1
  - at: 3s
    fault: prune-source beta.eth1
    expect:
      within: 4s
      events: { 'alpha port-health': 0, 'beta port-health': 0 }
  - at: 8s
    fault: trunk lan-edge
    expect:
      within: 2s
      ports: { alpha.bond0: { eth0: failed, eth1: active }, beta.bond0: { eth0: failed, eth1: active } }
      holder: { web: alpha }
      answers: [10.77.0.100]
until: 11s
