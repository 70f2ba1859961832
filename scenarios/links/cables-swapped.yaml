# Somebody has plugged alpha's cables into each other's switch. Each card hears the wrong net, and alpha seems to be gone; but all
# can tell that the nets are not joined, and whose cables are to be changed.
#
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └───┬───────┬───────┬────┘     └───┬───────┬───────┬────┘
#           hb0     eth0    eth0           eth0    hb0     hb0
#          alpha    beta   gamma          alpha    beta   gamma
title: the cables of two cards of one server are swapped, and all say whose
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
        alpha: ['cabling: the cables of two cards of alpha are swapped: eth0 (net public) and hb0']
        beta: ['cabling: the cables of two cards of alpha are swapped: eth0 (net public) and hb0']
        gamma: ['cabling: the cables of two cards of alpha are swapped: eth0 (net public) and hb0']
until: 8s
