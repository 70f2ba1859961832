# This is cable-flapping with the worst timing. The cable is unplugged for exactly as long as it takes to detect a
# silent NIC (three polls of 200 ms), and then plugged in for the same time.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a link flaps at the same rate as baton polls it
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
    public: { upDelay: 1s, flapMax: 3, flapWindow: 1m }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 2s
    fault: flap alpha.eth0 600ms 600ms 6
    expect:
      within: 9700ms
      carried: { 10.77.0.1: alpha.eth1 }
      alarms: { alpha: [flapping] }
      answers: [10.77.0.1]
      events: { 'alpha switch-started': 1, 'alpha switch-done': 1 }
until: 11800ms
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
