# baton waits 300 ms, because ifdown begins in the same way. Then it restores the address and the routes that the
# kernel dropped with it. After the third time, an alarm reports that another program is changing the interface.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: another program removes a node's own address
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 'fd77::fe/64']
      probes: [10.77.0.1, 'fd77::1']
      tcp: [10.77.0.1, 'fd77::1']
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - 10.88.0.0/16 via 10.77.0.254 dev eth0 metric 50
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
steps:
  - at: 1500ms
    fault: remove-address alpha 10.77.0.1
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth0 }
      routesKept: [alpha]
      answers: [10.77.0.1]
      events: { 'alpha switch-started': 0 }
  - at: 3s
    fault: remove-address alpha fd77::1
    expect:
      within: 1s
      carried: { 'fd77::1': alpha.eth0 }
      answers: ['fd77::1']
  - at: 4500ms
    fault: remove-address alpha 10.77.0.1
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth0 }
      routesKept: [alpha]
  - at: 6s
    fault: remove-address alpha 10.77.0.1
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth0 }
      routesKept: [alpha]
      alarms: { alpha: [rival-manager] }
until: 8100ms
always:
  outage:
    # On a slow machine, the last removal may fall into the one-second pause that follows the third.
    10.77.0.1: { simulator: 350ms, kernel: 1500ms }
    'fd77::1': { simulator: 350ms, kernel: 700ms }
  still: true
