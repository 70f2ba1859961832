# A planned interface switch causes almost no downtime. The addresses stay on the standby, even though the primary is
# up, until the operator moves them back.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: an operator moves the addresses to a healthy standby interface and back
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
  - at: 2s
    do: 'alpha: link switch --net public --to eth1'
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      health: { alpha.eth0: up, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
      events: { 'alpha switch-done': 1 }
  - at: 5s
    do: 'alpha: link switch --net public --to eth1'
    exit: 1
  - at: 6500ms
    do: 'alpha: link switch --net public'
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
      events: { 'alpha switch-done': 1 }
until: 10s
always:
  outage:
    10.77.0.1: { simulator: 10ms, kernel: 100ms }
    'fd77::1': { simulator: 10ms, kernel: 100ms }
