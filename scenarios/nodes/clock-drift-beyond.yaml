# A clock drifts by more than the lease allows for, so no rule can guarantee against split brain. Each node measures
# the other's clock rate against its own, and raises an alarm within a minute and a half. The alarm clears within a
# minute after the clock is correct again. Nothing moves.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: the clock of a node drifts by more than leases can tolerate
labs: [simulator]
why: all network namespaces on a host share one clock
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
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  timing: calm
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
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 5s
    fault: drift beta 5000
  - at: 63s
    expect:
      within: 15s
      alarms: { alpha: [clock-rate], beta: [clock-rate] }
      events: { alpha alarm-raised: 1, beta alarm-raised: 1 }
      holder: { web: alpha }
  - at: 80s
    heal: drift beta 5000
  - at: 81s
    expect:
      within: 57s
      events: { alpha alarm-cleared: 1, beta alarm-cleared: 1 }
      peace: [alpha, beta]
until: 139s
always:
  unmoved: true
