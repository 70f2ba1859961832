# A bond that carries four VLANs fails, or the single switch port behind them. alpha receives nothing on four networks,
# but their carriers stay up. The evidence against alpha is that beta and gamma still reach each other, which alpha can
# learn only from heartbeats.
#
#              heart ── the private net
#        ┌───────┼───────┐
#      alpha    beta   gamma
#        ╳       │       │
#        └─ s1 … s4, four nets of one NIC each
title: four networks of one node stop passing frames at once, but the links stay up
labs: [simulator]
why: port-dead and public-dead-holder test the same on the kernel, one network at a time
topology:
  switches: [heart, s1, s2, s3, s4]
  nodes:
    alpha: { hb0: heart, v1: s1, v2: s2, v3: s3, v4: s4 }
    beta: { hb0: heart, v1: s1, v2: s2, v3: s3, v4: s4 }
    gamma: { hb0: heart, v1: s1, v2: s2, v3: s3, v4: s4 }
cluster:
  nets:
    private: { heartbeat: private }
    n1: {}
    n2: {}
    n3: {}
    n4: {}
  nodes:
    alpha:
      private: { primary: hb0, address: 10.99.0.1/24 }
      n1: { primary: v1, address: 10.1.0.1/24 }
      n2: { primary: v2, address: 10.2.0.1/24 }
      n3: { primary: v3, address: 10.3.0.1/24 }
      n4: { primary: v4, address: 10.4.0.1/24 }
    beta:
      private: { primary: hb0, address: 10.99.0.2/24 }
      n1: { primary: v1, address: 10.1.0.2/24 }
      n2: { primary: v2, address: 10.2.0.2/24 }
      n3: { primary: v3, address: 10.3.0.2/24 }
      n4: { primary: v4, address: 10.4.0.2/24 }
    gamma:
      private: { primary: hb0, address: 10.99.0.3/24 }
      n1: { primary: v1, address: 10.1.0.3/24 }
      n2: { primary: v2, address: 10.2.0.3/24 }
      n3: { primary: v3, address: 10.3.0.3/24 }
      n4: { primary: v4, address: 10.4.0.3/24 }
  packages:
    p1:
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.1.0.100, net: n1 }]
    p2:
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.2.0.100, net: n2 }]
    p3:
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.3.0.100, net: n3 }]
    p4:
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.4.0.100, net: n4 }]
steps:
  - at: 5s
    fault: drop both alpha.v1
  - at: 5s
    fault: drop both alpha.v2
  - at: 5s
    fault: drop both alpha.v3
  - at: 5s
    fault: drop both alpha.v4
    expect:
      within: 4s
      health: { alpha.v1: down silent, alpha.v2: down silent, alpha.v3: down silent, alpha.v4: down silent }
      holder: { p1: beta, p2: beta, p3: beta, p4: beta }
until: 10s
