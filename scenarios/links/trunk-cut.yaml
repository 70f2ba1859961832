# Both halves of the network still work. Without a ping target, every NIC is marked as split and no address moves,
# because any failover would be a guess.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: the link between two switches is cut, and there is no ping target to show which side to use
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
      probes: [10.77.0.1]
      tcp: [10.77.0.1]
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
    fault: trunk left-right
    expect:
      within: 2500ms
      health: { alpha.eth0: up split, alpha.eth1: up split, beta.eth0: up split, beta.eth1: up split }
      carried: { 10.77.0.1: alpha.eth0, 10.77.0.2: beta.eth0 }
      answers: [10.77.0.1]
  - at: 5s
    heal: trunk left-right
    expect:
      within: 3s
      health: { alpha.eth0: up, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
until: 8100ms
always:
  outage:
    10.77.0.1: { simulator: 10ms, kernel: 200ms }
  still: true
