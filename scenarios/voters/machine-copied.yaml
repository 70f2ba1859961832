# A clone of beta is booted with the same name, addresses, key and state directory, so two machines would share one
# vote. The original was there first, so it counts and the clone does not, and all nodes report the conflict. After the
# clone is shut down, beta works as before.
#
#                    client
#                      │
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └──┬──────┬──────┬─────┬─┘     └──┬──────┬──────┬─────┬─┘
#          eth0   eth0   eth0  eth0       hb0    hb0    hb0   hb0
#         alpha   beta  gamma  copy      alpha   beta  gamma  copy
title: a node is cloned, and both machines run for a while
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
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: copy beta
    expect:
      within: 6s
      alarms:
        alpha: [node-copied]
        beta: [node-copied]
  - at: 12s
    expect:
      within: 4s
      throughout: true
      holder: { web: alpha }
  - at: 17s
    heal: copy beta
    expect:
      within: 15s
      peace: [alpha, beta, gamma]
      noAlarms: { alpha: [], beta: [], gamma: [] }
until: 36s
always:
  # Rule S5 treats the clone's messages as forged, but the nodes are supposed to notice them.
  excused: [S5]
  twoHolders: 0s
