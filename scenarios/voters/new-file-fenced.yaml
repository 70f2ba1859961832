# The cluster has two nodes, `quorum: none` and fence agents. The standby is restarted with a new configuration file,
# as during a manual rollout. The other node then receives only heartbeats for a different configuration from it. These
# prove that it is alive, so it must not be fenced.
#
#         client
#              │
#        ┌─────┴────┐     ┌──────────┐
#        │   left   │     │  heart   │
#        └─┬──────┬─┘     └─┬──────┬─┘
#        alpha  beta      alpha  beta
title: a standby node restarts with a new configuration, and is not mistaken for a failed node
labs: [simulator]
why: on the kernel, new-file tests the new configuration and fence-earlier tests fencing
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
  fences: { ports: { shuts: power } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  quorum: none
  fenceAgents:
    - { command: [/lab/ports], timeout: 3s }
  nets: &nets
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
later:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 600ms }
    private1: { heartbeat: private }
steps:
  - at: 0s
    expect:
      within: 8s
      holder: { web: alpha }
  - at: 9s
    fault: new-file beta
  - at: 9s
    fault: restart beta
  - at: 12s
    expect:
      within: 1s
      events: { 'alpha fencing': 0 }
until: 16s
