# The cable of alpha's primary NIC is damaged, so small frames pass and large ones are lost. Poll frames are small and
# still arrive, but a download would hang. baton periodically sends an MTU-sized frame, and fails over because the
# standby receives it and the primary does not.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a damaged cable passes only small frames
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
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - 10.88.0.0/16 via 10.77.0.254 dev eth0 metric 50
cluster:
  timing: { poll: 40ms }
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 1500ms
    fault: small-frames alpha.eth0
    expect:
      within: 8s
      carried: { 10.77.0.1: alpha.eth1 }
      health: { alpha.eth0: up small-frames, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1]
      events: { 'alpha switch-done': 1, 'beta switch-started': 0 }
  - at: 10s
    heal: small-frames alpha.eth0
    expect:
      within: 8s
      carried: { 10.77.0.1: alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1]
      events: { 'alpha switch-done': 1, 'beta switch-started': 0 }
until: 19s
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
