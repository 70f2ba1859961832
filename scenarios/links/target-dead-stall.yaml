# The gateway, which is every node's ping target, fails permanently. Then a NIC of alpha regains its carrier, and
# beta's daemon freezes for a while. Neither has pinged the target recently, so neither may report that the target
# still answers there.
#
#        gateway ╳      client
#              │       │
#        ┌─────┴───────┴┐     ┌───────┐
#        │     left     ├─────┤ right │
#        └─┬──────┬─────┘     └─┬───┬─┘
#        eth0   eth0         eth1  eth1
#        alpha  beta         alpha beta
title: a failed ping target does not cause a healthy interface to be marked down
labs: [simulator]
why: one-nic-target and trunk-cut-target test failed ping targets on the kernel
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    gateway: { switch: left, addresses: [10.77.0.254/24] }
    client: { switch: left, addresses: [10.77.0.253/24], probes: [10.77.0.1] }
cluster:
  nets:
    public: { targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 3s
    fault: cut alpha.eth1
  - at: 4s
    fault: client-off gateway
  - at: 9s
    heal: cut alpha.eth1
    expect:
      within: 3s
      throughout: true
      health: { alpha.eth0: up, beta.eth0: up, beta.eth1: up }
      events: { 'alpha switch-started': 0, 'beta switch-started': 0 }
  - at: 14s
    fault: freeze-for beta 700ms
    expect:
      within: 2s
      throughout: true
      health: { alpha.eth0: up, alpha.eth1: up }
      events: { 'alpha switch-started': 0, 'beta switch-started': 0 }
until: 16100ms
