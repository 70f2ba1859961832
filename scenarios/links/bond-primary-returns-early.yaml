# The switch reboots, and gives a carrier before it forwards, so both bonds leave a working port for their primary. That
# port never hears a poll as a backup, but it worked until the router fell silent, so each node tries it.
#
#                              client  router
#                                   │  │
#        ┌──────────┐  trunk   ┌────┴──┴──┐
#        │   edge   ├──────────┤   lan    │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: the bonds return to their primary before its switch forwards, and are steered back
labs: [simulator]
why: the switches of the kernel lab forward as soon as they have power
topology:
  switches: [lan, edge]
  trunks: [lan-edge]
  nodes:
    alpha: { eth0: edge, eth1: lan }
    beta: { eth0: edge, eth1: lan }
  lags:
    alpha: { bond0: { ports: [eth0, eth1], primary: eth0 } }
    beta: { bond0: { ports: [eth0, eth1], primary: eth0 } }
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
    fault: switch-off edge
  - at: 5s
    fault: switch-mute edge
  - at: 6s
    heal: switch-off edge
  - at: 6500ms
    expect:
      within: 2s
      ports: { alpha.bond0: { eth0: failed, eth1: active }, beta.bond0: { eth0: failed, eth1: active } }
      holder: { web: alpha }
      answers: [10.77.0.100]
until: 10s
