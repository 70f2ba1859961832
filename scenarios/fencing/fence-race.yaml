# Each of two is a majority of itself here, so both would serve while they are cut from each other. With fence agents the
# one that runs more shuts the other at once; that one would do the same five seconds later, and does not come to it.
#
#         client
#           │
#     ┌─────┴────┐  trunk   ┌──────────┐     ┌──────────┐
#     │   left   ├──────────┤  right   │     │  heart   │
#     └─┬────────┘          └────────┬─┘     └─┬──────┬─┘
#     eth0                         eth0       hb0    hb0
#     alpha                        beta      alpha  beta
title: two servers without quorum are cut from each other and one shuts the other
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: right, hb0: heart }
  fences: { ports: { shuts: ports, switches: [left, right] } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  quorum: none
  fenceAgents:
    - { command: [/lab/ports], timeout: 3s }
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 8s
      holder: { web: alpha }
  - at: 9s
    fault: split alpha|beta
    expect:
      within: 4s
      holder: { web: alpha }
      events: { 'alpha fencing': 2 }
  - at: 14s
    heal: split alpha|beta
    expect:
      within: 6s
      holder: { web: alpha }
      health: { beta.eth0: up }
      noAlarms: { alpha: [dual, fencing-failed], beta: [dual, fencing-failed] }
until: 20s
