# The priorities contradict the order of the nodes. With manual failback, they choose the first node and the target of
# a failover, but they never move the running package.
#
#      client ── switch ── alpha, beta, gamma
title: priorities choose the node, but do not move a package with manual failback
labs: [simulator]
why: it tests only placement rules, which takes long; weighted-checks tests priorities on the kernel
topology:
  switches: [switch]
  nodes: { alpha: { eth0: switch }, beta: { eth0: switch }, gamma: { eth0: switch } }
  clients:
    client: { switch: switch, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
  packages:
    web:
      nodes: [alpha, beta, gamma]
      nodePriorities: { alpha: 100, beta: 110, gamma: 120 }
      checks:
        - { tcp: 8080, every: 200ms, timeout: 100ms, fall: 2, rise: 1, weight: -50 }
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: gamma } } }
  - { at: 5s, fault: service-off beta web }
  - { at: 5s, fault: service-off gamma web, expect: { within: 4s, throughout: true, holder: { web: gamma } } }
  - { at: 10s, fault: power-off gamma, expect: { within: 4s, holder: { web: alpha } } }
until: 14s
