# The pair has `quorum: none` and no ping target. alpha boots while its switch port does not forward yet, so it serves
# alone under a new term. When the port forwards, the address stays on beta, which has served all the time.
#
#            client
#              │
#        ┌─────┴─────┐
#        │   left    │
#        └─┬───────┬─┘
#        eth0    eth0
#        alpha   beta
title: a node boots behind a port that does not forward yet, and yields to the node that serves (O9)
labs: [simulator]
why: it tests only membership rules, which do not depend on the kernel
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.50/24]
      probes: [10.77.0.100]
cluster:
  quorum: none
  nets:
    public: { heartbeat: public }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: power-off alpha
    expect: { within: 3s, holder: { web: beta } }
  - at: 8s
    fault: drop both alpha.eth0
  - at: 8s
    heal: power-off alpha
  - at: 16s
    heal: drop both alpha.eth0
    expect: { within: 5s, holder: { web: beta }, coordinator: beta }
  - at: 22s
    say: beta keeps the address
    expect: { within: 4s, throughout: true, holder: { web: beta } }
until: 26s
always:
  twoHolders: 10s
