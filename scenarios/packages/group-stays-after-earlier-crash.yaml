# A dependent crashes and recovers. After its next crash, one start is slow and fails, and the next one succeeds.
#
#      client ── switch ─┬─ alpha
#                        └─ beta
title: a restart that succeeded does not count as a failed start of a dependent
labs: [simulator]
why: the steps are timed against the back-off, which needs an exact clock
topology:
  switches: [switch]
  nodes: { alpha: { eth0: switch }, beta: { eth0: switch } }
  clients:
    client: { switch: switch, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  packages:
    db:
      nodes: [alpha, beta]
      exclusive: false
      resources: [{ address: 10.77.0.100, net: public }, { systemd: db.service }]
    app: { nodes: [alpha, beta], exclusive: false, dependsOn: db, resources: [{ systemd: app.service }] }
steps:
  - { at: 4s, fault: program-die alpha app 1 }
  - { at: 9s, fault: program-slow alpha app start 6s }
  - { at: 9s, fault: program-fail alpha app start 2 }
  - { at: 10s, fault: program-die alpha app 1 }
  - { at: 12s, heal: program-slow alpha app start 6s }
  - at: 12s
    heal: program-fail alpha app start 2
    expect: { within: 10s, throughout: true, programs: { alpha.db: 1 } }
  - { at: 23s, expect: { programs: { alpha.app: 1 } } }
until: 25s
