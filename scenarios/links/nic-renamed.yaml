# alpha sees its primary NIC as missing, and moves its configuration to the standby. baton removes the addresses from
# the NIC under its new name, and the client is served throughout. With its old name, the NIC is the primary again, and
# nothing is left on the standby.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: an interface is renamed, and then renamed back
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
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 1500ms
    fault: rename alpha.eth0 lan9
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1 }
      health: { alpha.eth0: down missing, alpha.eth1: up }
      answers: [10.77.0.1]
      events: { 'alpha switch-done': 1 }
  - at: 3s
    heal: rename alpha.eth0 lan9
    expect:
      within: 4500ms
      carried: { 10.77.0.1: alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1]
until: 7600ms
always:
  outage:
    10.77.0.1: { simulator: 50ms, kernel: 400ms }
