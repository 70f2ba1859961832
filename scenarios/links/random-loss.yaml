# Lossy cables must not be mistaken for failed NICs. With 30% random loss everywhere, full polling keeps retrying, so
# no NIC is marked down and nothing moves.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: every cable loses a third of its frames
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1, 10.77.0.2]
      tcp: []
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 2s
    fault: loss 30%
  - at: 17s
    heal: loss 30%
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth0, 10.77.0.2: beta.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
      answers: [10.77.0.1, 10.77.0.2]
until: 20100ms
always:
  still: true
