# A fault that both nodes share moves nothing. Afterwards, the first failover uses up movesMax, so the package does not
# fail back. Neither movesMax nor an operator's choice keeps it on a node whose weighted check fails.
#
#      client ── switch ── alpha, beta, gamma
title: a failing weighted check causes a failover despite movesMax and an earlier manual move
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
      nodes: [alpha, beta]
      nodePriorities: { alpha: 101, beta: 100 }
      failback: automatic
      failbackDelay: 2s
      movesMax: 1
      checks:
        - { tcp: 8080, every: 200ms, timeout: 100ms, fall: 2, rise: 1, weight: -20 }
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: alpha } } }
  - { at: 5s, fault: service-off beta web }
  - { at: 5s, fault: service-off alpha web, expect: { within: 2s, throughout: true, holder: { web: alpha } } }
  - { at: 8s, heal: service-off beta web, expect: { within: 3s, holder: { web: beta } } }
  - { at: 11s, heal: service-off alpha web, expect: { within: 5s, throughout: true, holder: { web: beta } } }
  - { at: 17s, fault: service-off beta web, expect: { within: 3s, holder: { web: alpha } } }
  - { at: 20s, do: 'alpha: package move web --to beta', exit: 1 }
  - { at: 21s, heal: service-off beta web }
  - { at: 22s, do: 'alpha: package move web --to beta', expect: { within: 2s, holder: { web: beta } } }
  - { at: 24s, expect: { within: 4s, throughout: true, holder: { web: beta } } }
  - { at: 29s, fault: service-off beta web, expect: { within: 3s, holder: { web: alpha } } }
until: 32s
