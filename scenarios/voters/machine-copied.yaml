# A copy of beta is booted beside it: the same name and addresses, the same key, the same state directory. Both would vote with one
# vote. beta is there first, so it counts and the copy does not; all say so. With the copy gone beta is heard as before.
#
#                    client
#                      │
#        ┌────────────────────────┐     ┌────────────────────────┐
#        │          left          │     │         heart          │
#        └──┬──────┬──────┬─────┬─┘     └──┬──────┬──────┬─────┬─┘
#          eth0   eth0   eth0  eth0       hb0    hb0    hb0   hb0
#         alpha   beta  gamma  copy      alpha   beta  gamma  copy
title: a machine is copied and both run for a while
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
        alpha: ['node-copied: two machines run as beta (eth0 has']
        beta: ['node-copied: another machine runs as beta, too (eth0 has']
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
  # What the copy says counts as forged, and it is to be noticed.
  excused: [S5]
  twoHolders: 0s
