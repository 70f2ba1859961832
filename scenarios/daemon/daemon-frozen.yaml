# Silence during a daemon's own freeze is not evidence of a failure. After resuming, alpha drains its sockets before it
# evaluates anything, and fails nothing over. beta receives nothing from alpha meanwhile, but marks none of its own
# NICs down.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: batond is frozen for a while and then resumes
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
      probes: [10.77.0.1]
      tcp: [10.77.0.1]
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 2s
    fault: freeze alpha
  - at: 5s
    heal: freeze alpha
    expect:
      within: 3s
      health: { alpha.eth0: up, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
until: 8100ms
always:
  outage:
    10.77.0.1: { simulator: 10ms, kernel: 200ms }
  still: true
