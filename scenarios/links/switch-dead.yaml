# Every NIC on the left switch loses its carrier, and so does the trunk. Both nodes fail over to the right switch,
# where the client is, and fail back when the left switch returns.
#
#                                  client 10.77.0.254
#                                    │
#        ┌──────────┐  trunk   ┌─────┴────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a switch loses power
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
  - at: 1500ms
    fault: switch-off left
    expect:
      within: 1s
      health: { alpha.eth0: down carrier, beta.eth0: down carrier, alpha.eth1: up, beta.eth1: up }
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.2: beta.eth1 }
      answers: [10.77.0.1, 10.77.0.2]
      events: { 'alpha switch-done': 1, 'beta switch-done': 1 }
  - at: 3s
    heal: switch-off left
    expect:
      within: 4500ms
      health: { alpha.eth0: up, beta.eth0: up }
      carried: { 10.77.0.1: alpha.eth0, 10.77.0.2: beta.eth0 }
      answers: [10.77.0.1, 10.77.0.2]
until: 7600ms
always:
  outage:
    10.77.0.1: { simulator: 50ms, kernel: 400ms }
    10.77.0.2: { simulator: 50ms, kernel: 400ms }
