# The gateway, which is the target of all, is dead for good. Then beta's daemon stands still for a while, and a NIC of alpha
# without carrier comes back: neither was asked of late, so neither may say that the target answers elsewhere.
#
#        gateway ╳      client
#              │       │
#        ┌─────┴───────┴┐     ┌───────┐
#        │     left     ├─────┤ right │
#        └─┬──────┬─────┘     └─┬───┬─┘
#        eth0   eth0         eth1  eth1
#        alpha  beta         alpha beta
title: a dead target condemns no NIC, whoever was not asked about it lately
labs: [simulator]
why: one-nic-target and trunk-cut-target try dead targets on the kernel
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
