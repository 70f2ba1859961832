# An operator has moved a group. Its dependent crashes once, and stops slowly. Later it crashes after each start, and
# then the group must move.
#
#      client ── switch ─┬─ alpha
#                        └─ beta
title: a moved group stays while its dependent stops slowly, and leaves once it keeps crashing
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
    app:
      nodes: [alpha, beta]
      exclusive: false
      dependsOn: db
      resources: [{ systemd: { unit: app.service, startTimeout: 3s } }]
steps:
  - { at: 5s, do: 'alpha: package move db --to beta', expect: { within: 3s, programs: { beta.app: 1 } } }
  - { at: 9s, fault: program-slow beta app halt 6s }
  - { at: 10s, fault: program-die beta app 1, expect: { within: 9s, throughout: true, programs: { beta.db: 1 } } }
  - { at: 20s, heal: program-slow beta app halt 6s, expect: { programs: { beta.app: 1 } } }
  - { at: 21s, fault: program-die beta app 1 }
  - { at: 23s, fault: program-die beta app 1 }
  - { at: 26s, fault: program-die beta app 1 }
  - { at: 31s, fault: program-die beta app 1 }
  - { at: 37s, fault: program-die beta app 1, expect: { within: 10s, programs: { alpha.db: 1, alpha.app: 1 } } }
until: 48s
