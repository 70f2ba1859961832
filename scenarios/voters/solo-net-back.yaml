# The cluster has two nodes with `quorum: none`, and one of them is dead. The survivor loses its link for a while and
# stops serving, because its peer could return and take over. It serves again when the link is back. A brief freeze of
# its daemon in between must not make it serve.
#
#         client, the target
#              │
#        ┌─────┴────┐     ┌──────────┐
#        │   left   │     │  heart   │
#        └─┬──────┬─┘     └─┬──────┬─┘
#        alpha  beta      alpha  beta
title: the remaining node of two loses its link for a while
labs: [simulator]
why: it tests only membership rules, which do not depend on the kernel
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
    fault: cut beta.eth0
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
    heal: cut beta.eth0
    expect:
      within: 5s
      holder: { web: beta }
until: 36s
