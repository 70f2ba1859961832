# With quorum: none, beta becomes the coordinator when alpha fails. The delay starts again when alpha fails during the
# wait, and it does not hold up the failover when beta fails. Finally, an operator cancels a failback.
#
#      client ── switch ── alpha, beta
title: failbackDelay postpones a failback, but never a failover
labs: [simulator]
why: it tests only placement rules, which takes long; weighted-checks tests priorities on the kernel
topology:
  switches: [switch]
  nodes: { alpha: { eth0: switch }, beta: { eth0: switch } }
  clients:
    client: { switch: switch, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  packages:
    web:
      nodes: [alpha, beta]
      failback: automatic
      failbackDelay: 12s
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: alpha } } }
  - { at: 5s, fault: power-off alpha, expect: { within: 4s, holder: { web: beta } } }
  - { at: 9s, heal: power-off alpha, expect: { within: 8s, throughout: true, holder: { web: beta } } }
  - { at: 18s, fault: stop alpha }
  - { at: 20s, heal: stop alpha, expect: { within: 11s, throughout: true, holder: { web: beta } } }
  - { at: 31s, expect: { within: 5s, holder: { web: alpha } } }
  - { at: 37s, fault: stop alpha, expect: { within: 3s, holder: { web: beta } } }
  - { at: 40s, heal: stop alpha }
  - { at: 44s, fault: power-off beta, expect: { within: 4s, holder: { web: alpha } } }
  - { at: 48s, heal: power-off beta }
  - { at: 53s, fault: stop alpha, expect: { within: 3s, holder: { web: beta } } }
  - { at: 56s, heal: stop alpha }
  - {
      at: 60s,
      do: 'beta: package move web --to beta',
      expect: { within: 15s, throughout: true, holder: { web: beta } },
    }
until: 76s
