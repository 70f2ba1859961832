# No other program has configured any address, so only the configuration file says which address belongs to alpha.
# baton adds it to the standby NIC, and moves it to the primary when that gets a carrier.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a node boots while its primary interface is unplugged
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
  addressesAtBoot: false
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
before: [cut alpha.eth0]
steps:
  - at: 0s
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.2: beta.eth0 }
      health: { alpha.eth0: down carrier, alpha.eth1: up }
      answers: [10.77.0.1]
  - at: 4100ms
    heal: cut alpha.eth0
    expect:
      within: 3500ms
      carried: { 10.77.0.1: alpha.eth0 }
      health: { alpha.eth0: up }
      answers: [10.77.0.1]
until: 7700ms
always: {}
