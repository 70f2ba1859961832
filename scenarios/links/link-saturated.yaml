# A full link drops frames too, but its traffic would fill the standby just the same. The queueing delay shows that the
# cable is not at fault, so no interface is blamed and nothing moves. One short burst of loss moves nothing either.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a link is saturated, another has one burst of loss, and nothing moves
labs: [simulator]
why: only the simulator can saturate a link, and the benchmark link-quality does so on the kernel
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1, 10.77.0.2]
      tcp: []
cluster:
  nets:
    public: {}
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 20s
    fault: saturate out alpha.eth0
  - at: 80s
    heal: saturate out alpha.eth0
    expect:
      health: { alpha.eth0: up, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
  - at: 100s
    fault: loss 30% beta.eth0 for 1s
  - at: 120s
    expect:
      health: { alpha.eth0: up, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
      noAlarms: { alpha: [link-degraded], beta: [link-degraded] }
until: 122s
always:
  still: true
