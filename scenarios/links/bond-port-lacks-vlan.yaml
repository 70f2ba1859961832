# Both networks are VLANs on one bond. The switch port of alpha's active port loses the public VLAN, while the private one
# still passes. The backup port carries both, so alpha changes to it instead of giving up the package.
#
#                                 client
#                                    │
#        ┌──────────┐  trunk   ┌─────┴────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a switch port loses one VLAN, and the bond changes to its backup port
labs: [simulator]
why: the switches of the kernel lab have no VLANs
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  lags:
    alpha: { bond0: { ports: [eth0, eth1] } }
    beta: { bond0: { ports: [eth0, eth1] } }
  clients:
    client: { switch: right, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], bondPorts: steer }
    sync: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: bond0.10, address: 10.77.0.1/24 }
      sync: { primary: bond0.20, address: 10.78.0.1/24 }
    beta:
      public: { primary: bond0.10, address: 10.77.0.2/24 }
      sync: { primary: bond0.20, address: 10.78.0.2/24 }
  quorum: none
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: drop-vlan both alpha.eth0 10
    expect:
      within: 2s
      ports: { alpha.bond0.10: { eth0: failed, eth1: active } }
      holder: { web: alpha }
      served: [web]
until: 6s
