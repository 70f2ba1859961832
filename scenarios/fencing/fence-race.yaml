# With `quorum: none`, each node is a majority by itself, so both would serve during a partition. With fence agents,
# the node that runs more packages fences the other immediately. The other node would do the same five seconds later,
# but never gets that far.
#
#         client
#           │
#     ┌─────┴────┐  trunk   ┌──────────┐     ┌──────────┐
#     │   left   ├──────────┤  right   │     │  heart   │
#     └─┬────────┘          └────────┬─┘     └─┬──────┬─┘
#     eth0                         eth0       hb0    hb0
#     alpha                        beta      alpha  beta
title: a network partition separates two nodes that have no arbiter, and one fences the other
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
