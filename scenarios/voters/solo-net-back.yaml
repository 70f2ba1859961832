# Two nodes without voters, and the peer is dead. The one that is left loses its target for a while, and surrenders, for it cannot
# know which of them is cut off. When the target answers again it serves again; a daemon that stands still meanwhile does not.
#
#         client, the target
#              │
#        ┌─────┴────┐     ┌──────────┐
#        │   left   │     │  heart   │
#        └─┬──────┬─┘     └─┬──────┬─┘
#        alpha  beta      alpha  beta
title: the last of two nodes loses its target and gets it back
labs: [simulator]
why: both halves of it are rules of membership, which the kernel has no part in
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 5s
    fault: power-off alpha
    expect:
      within: 4s
      holder: { web: beta }
  - at: 10s
    fault: drop both beta.eth0
    expect:
      within: 4s
      dark: [10.77.0.100]
  - at: 20s
    fault: freeze-for beta 400ms
    expect:
      within: 5s
      throughout: true
      dark: [10.77.0.100]
      events: { 'beta role': 0 }
  - at: 30s
    heal: drop both beta.eth0
    expect:
      within: 5s
      holder: { web: beta }
until: 36s
