# A failing check moves the package three times, which uses up the default movesMax and starts a back-off of four seconds. Then its
# node loses power. Neither limit delays the failover.
#
#      client ── switch ── alpha, beta, gamma
title: a virtual IP leaves a failed node at once, even after three recent moves
labs: [simulator]
why: the steps are timed against the back-off, which needs an exact clock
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
      checks: [{ tcp: 8080, every: 200ms, timeout: 100ms, fall: 2, rise: 1 }]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: alpha } } }
  - { at: 5s, fault: service-off alpha web, expect: { within: 1s, holder: { web: beta } } }
  - { at: 6s, heal: service-off alpha web }
  - { at: 7s, fault: service-off beta web, expect: { within: 1s, holder: { web: alpha } } }
  - { at: 8s, heal: service-off beta web }
  - { at: 10s, fault: service-off alpha web, expect: { within: 1s, holder: { web: beta } } }
  - { at: 11s, heal: service-off alpha web }
  - { at: 11500ms, fault: power-off beta, expect: { within: 1500ms, holder: { web: alpha } } }
until: 15s
