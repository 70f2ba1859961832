# No carrier is lost. The NICs on the left switch receive nothing, while the NICs on the right switch reach each other,
# so both nodes fail over to the right switch.
#
#                                  client 10.77.0.254
#                                    │
#        ┌──────────┐  trunk   ┌─────┴────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a switch hangs and forwards nothing, but its links stay up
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
      probes: [10.77.0.1, 10.77.0.2]
      tcp: [10.77.0.1, 10.77.0.2]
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
    fault: switch-mute left
    expect:
      within: 2500ms
      health: { alpha.eth0: down silent, beta.eth0: down silent, alpha.eth1: up, beta.eth1: up }
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.2: beta.eth1 }
      answers: [10.77.0.1, 10.77.0.2]
  - at: 5s
    heal: switch-mute left
    expect:
      within: 4s
      health: { alpha.eth0: up, beta.eth0: up }
      carried: { 10.77.0.1: alpha.eth0, 10.77.0.2: beta.eth0 }
until: 9100ms
always:
  outage:
    10.77.0.1: { simulator: 1200ms, kernel: 2500ms }
    10.77.0.2: { simulator: 1200ms, kernel: 2500ms }
