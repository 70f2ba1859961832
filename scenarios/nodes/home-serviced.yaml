# The primary node of a package is stopped three times within ten minutes. The package fails back twice, which uses up
# its movesMax. It still fails over when its node dies.
#
#         client
#              │
#        ┌─────┴────┐     ┌──────────┐
#        │   left   │     │  heart   │
#        └─┬───┬──┬─┘     └─┬──┬───┬─┘
#        alpha beta gamma  alpha beta gamma
title: movesMax prevents the third failback, but not the failover that follows
labs: [simulator]
why: it takes a minute to test one placement rule; node-returns and node-off test both parts on the kernel
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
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
    gamma:
      public: { primary: eth0, address: 10.77.0.3/24 }
      private1: { primary: hb0, address: 10.78.0.3/24 }
  packages:
    web:
      nodes: [alpha, beta, gamma]
      failback: automatic
      movesMax: 2
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 6s, holder: { web: alpha } } }
  - { at: 8s, fault: stop alpha, expect: { within: 3s, holder: { web: beta } } }
  - { at: 12s, heal: stop alpha, expect: { within: 12s, holder: { web: alpha } } }
  - { at: 26s, fault: stop alpha, expect: { within: 3s, holder: { web: beta } } }
  - { at: 30s, heal: stop alpha, expect: { within: 12s, holder: { web: alpha } } }
  - { at: 44s, fault: stop alpha, expect: { within: 3s, holder: { web: beta } } }
  - { at: 48s, heal: stop alpha, expect: { within: 12s, throughout: true, holder: { web: beta } } }
  - { at: 62s, fault: power-off beta, expect: { within: 5s, holder: { web: alpha } } }
until: 68s
