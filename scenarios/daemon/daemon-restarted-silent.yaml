# The switch port of alpha's primary NIC forwards nothing, so the addresses are on the standby when the daemon is
# restarted. The new daemon has received nothing on eth0 yet, but cannot mark it as silent because it has a carrier.
# Even so, it must not move the addresses back to eth0.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: batond is restarted while its primary interface has a link but passes no frames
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
      tcp: [10.77.0.1]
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
    fault: drop both alpha.eth0
    expect:
      within: 2500ms
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      health: { alpha.eth0: down silent, alpha.eth1: up }
  - at: 5s
    fault: restart alpha
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth1, 'fd77::1': alpha.eth1 }
      health: { alpha.eth0: up unproven, alpha.eth1: up }
      events: { 'alpha switch-started': 0, 'beta switch-started': 0 }
  - at: 13s
    heal: drop both alpha.eth0
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth0, 'fd77::1': alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1, 'fd77::1']
until: 17100ms
always:
  outage:
    10.77.0.1: { simulator: 1200ms, kernel: 2500ms }
    'fd77::1': { simulator: 1200ms, kernel: 2500ms }
