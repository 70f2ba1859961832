# Two of alpha's cables are plugged into each other's switch. Each NIC receives the wrong network, and alpha appears to
# be offline. All nodes can still tell that the networks are not bridged together, and whose cables must be swapped.
#
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └───┬───────┬───────┬────┘     └───┬───────┬───────┬────┘
#           hb0     eth0    eth0           eth0    hb0     hb0
#          alpha    beta   gamma          alpha    beta   gamma
title: two cables of one node are swapped, and every node reports which ones
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: heart, hb0: left }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
cluster:
  nets:
    public: { heartbeat: public }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
    gamma:
      public: { primary: eth0, address: 10.77.0.3/24 }
      private1: { primary: hb0, address: 10.78.0.3/24 }
steps:
  - at: 1s
    expect:
      within: 5s
      alarms:
        alpha: [cabling]
        beta: [cabling]
        gamma: [cabling]
until: 8s
