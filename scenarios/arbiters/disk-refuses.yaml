# Reads still work, so the fault is noticed only because every node rewrites its block periodically. Once the disk
# accepts writes again, the alarms clear.
#
#              client
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta       and a disk that both reach
title: the arbiter disk becomes read-only, and later full
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart }
    beta: { eth0: left, eth1: right, hb0: heart }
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
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  quorum: { arbiter: { disk: /run/baton-arbiter } }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: arbiter-read-only
    expect:
      within: 17s
      alarms: { alpha: [arbiter-unreachable], beta: [arbiter-unreachable] }
      holder: { web: alpha }
  - at: 22s
    heal: arbiter-read-only
    expect:
      within: 5s
      noAlarms: { alpha: [], beta: [] }
  - at: 27s
    fault: arbiter-full
    expect:
      within: 17s
      alarms: { alpha: [arbiter-unreachable], beta: [arbiter-unreachable] }
      holder: { web: alpha }
  - at: 44s
    heal: arbiter-full
    expect:
      within: 5s
      noAlarms: { alpha: [], beta: [] }
      holder: { web: alpha }
until: 50s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  unmoved: true
