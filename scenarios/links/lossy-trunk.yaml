# The trunk loses a fifth of its frames. No interface is at fault, so none is blamed, but the primary interfaces reach
# the client only across the trunk. Both nodes therefore move to their standby interfaces.
#
#                                 client 10.77.0.254
#                                    │
#        ┌──────────┐  trunk   ┌─────┴────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: the link between two switches loses frames, and the nodes move to the client's side of it
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: right
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1]
      tcp: []
cluster:
  nets:
    public: { targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 8s
    fault: loss 20% left-right
    expect:
      within: 30s
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.2: beta.eth1 }
      health: { alpha.eth0: up, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
      alarms: { alpha: [path-degraded] }
      noAlarms: { alpha: [link-degraded], beta: [link-degraded] }
until: 38s
