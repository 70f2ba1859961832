# The primary NIC of alpha updates its packet counters only once per second, as Broadcom's tg3 does. The trunk fails,
# so the NIC no longer receives from any other NIC, while clients on its own switch keep working. Under
# `failureDetection: inout`, a NIC that receives any traffic must not be abandoned.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├────╳─────┤  right   │
#        └─┬────────┘          └─┬──────┬─┘
#        eth0                  eth1   eth0
#        alpha                 alpha  beta
title: an interface that updates its counters only once a second keeps its addresses when the link between the switches fails
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: right }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1]
      tcp: [10.77.0.1]
  countPauses: { alpha: { eth0: 1s } }
cluster:
  nets:
    public: { failureDetection: inout, upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
steps:
  - at: 3s
    fault: trunk left-right
    expect:
      within: 5s
      throughout: true
      carried: { 10.77.0.1: alpha.eth0 }
      answers: [10.77.0.1]
  - at: 8500ms
    expect:
      within: 500ms
      health: { alpha.eth0: up silent }
      events: { 'alpha switch-started': 0 }
  - at: 9s
    heal: trunk left-right
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth0 }
      health: { alpha.eth0: up, alpha.eth1: up }
      answers: [10.77.0.1]
until: 13100ms
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
