# One failing check lowers the priority of alpha to that of beta, which moves nothing. A second one lowers it further.
# When both nodes have the same priority again, the address stays on beta until alpha has fully recovered.
#
#      client ── switch ── alpha, beta, gamma
title: weighted health checks move the virtual IP only when another node has a higher priority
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
      nodes: [alpha, beta]
      nodePriorities: { alpha: 110, beta: 100 }
      failback: automatic
      failbackDelay: 1s
      checks:
        - { tcp: 8080, every: 200ms, timeout: 100ms, fall: 2, rise: 1, weight: -10 }
        - { tcp: 8081, every: 200ms, timeout: 100ms, fall: 2, rise: 1, weight: 5 }
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: alpha } } }
  - { at: 5s, fault: service-off alpha web 1, expect: { within: 2s, throughout: true, holder: { web: alpha } } }
  - { at: 8s, fault: service-off alpha web 2, expect: { within: 3s, holder: { web: beta } } }
  - { at: 11s, heal: service-off alpha web 2, expect: { within: 2s, throughout: true, holder: { web: beta } } }
  - { at: 14s, heal: service-off alpha web 1, expect: { within: 3s, holder: { web: alpha } } }
until: 17s
