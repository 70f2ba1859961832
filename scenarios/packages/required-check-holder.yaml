# No other node can take the package. A failing optional check leaves the address on the active node, but a failing
# required check removes it. The address returns when that check passes again.
#
#      client ── switch ── alpha, beta, gamma
title: a failing required health check takes the virtual IP off the active node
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
    db:
      nodes: [alpha, beta]
      checks:
        - { tcp: 8080, every: 200ms, timeout: 100ms, fall: 2, rise: 1, required: true }
        - { tcp: 8081, every: 200ms, timeout: 100ms, fall: 2, rise: 1 }
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { db: alpha } } }
  - { at: 5s, fault: service-off beta db 1 }
  - { at: 6s, fault: service-off alpha db 2, expect: { within: 2s, throughout: true, holder: { db: alpha } } }
  - { at: 9s, fault: service-off alpha db 1, expect: { within: 2s, holder: { db: null } } }
  - { at: 11s, expect: { within: 3s, throughout: true, holder: { db: null } } }
  - { at: 15s, heal: service-off alpha db 1, expect: { within: 2s, holder: { db: alpha } } }
until: 18s
