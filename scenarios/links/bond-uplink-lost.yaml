# Every port keeps its carrier, so the bonding driver notices nothing, and a failover to beta would not help. The backup
# ports stop receiving the polls at the moment when the router falls silent, so each node tries its backup port.
#
#                              client  router
#                                   │  │
#        ┌──────────┐  trunk   ┌────┴──┴──┐
#        │   edge   ├──────────┤   lan    │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: the switch of the active ports loses its uplink, and both bonds change to their backup ports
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
  - at: 4s
    fault: trunk lan-edge
    expect:
      within: 2s
      ports: { alpha.bond0: { eth0: failed, eth1: active }, beta.bond0: { eth0: failed, eth1: active } }
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 7s
    heal: trunk lan-edge
    expect:
      within: 3s
      ports: { alpha.bond0: { eth1: active } }
      events: { 'alpha port-health': 1, 'alpha port-steered': 0 }
until: 10s
always:
  outage:
    10.77.0.100: { simulator: 700ms, kernel: 2s }
