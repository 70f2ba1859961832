# The standby is stale and fails its required check, so the address stays down when the active node loses power. Once
# the standby passes that check it takes over, although its optional check still fails.
#
#      client ── switch ── alpha, beta, gamma
title: a required health check keeps the virtual IP off an outdated standby node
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
  - { at: 5s, fault: service-off beta db 2 }
  - { at: 7s, fault: power-off alpha }
  - { at: 8s, expect: { within: 5s, throughout: true, holder: { db: null } } }
  - { at: 13s, do: 'gamma: package move db --to beta', exit: 1 }
  - { at: 14s, heal: service-off beta db 1, expect: { within: 3s, holder: { db: beta } } }
until: 18s
