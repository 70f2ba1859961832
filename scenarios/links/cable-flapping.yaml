# The address fails over once. It does not fail back while the cable is loose or soon afterward. A NIC that went down
# more than flapMax times is not trusted for a while, and an alarm reports that.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a loose cable makes a link go up and down repeatedly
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
    fault: flap alpha.eth0 200ms 200ms 8
    expect:
      within: 5700ms
      carried: { 10.77.0.1: alpha.eth1 }
      alarms: { alpha: [flapping] }
      answers: [10.77.0.1]
      events: { 'alpha switch-started': 1, 'alpha switch-done': 1 }
until: 7800ms
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
