# A dependent crashes. Its restart takes longer than the group's wait and fails, and the next one succeeds.
#
#      client ── switch ─┬─ alpha
#                        ├─ beta
#                        └─ gamma
title: a crash and one slow failed start of a dependent leave the database alone
labs: [simulator]
why: the steps are timed against the back-off, which needs an exact clock
topology:
  switches: [switch]
  nodes: { alpha: { eth0: switch }, beta: { eth0: switch }, gamma: { eth0: switch } }
  clients:
    client: { switch: switch, addresses: [10.77.0.254/24] }
cluster:
  timing: { nodeTimeout: 3100ms, heartbeat: 750ms, poll: 750ms, carrierPoll: 500ms }
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
  packages:
    db:
      {
        nodes: [alpha, beta],
        exclusive: false,
        resources: [{ address: 10.77.0.100, net: public }, { systemd: db.service }],
      }
    app: { nodes: [alpha, beta], exclusive: false, dependsOn: db, resources: [{ systemd: app.service }] }
steps:
  - { at: 5s, fault: program-slow alpha app start 20s }
  - { at: 5s, fault: program-fail alpha app start 2 }
  - { at: 6s, fault: program-die alpha app 1 }
  - { at: 20s, heal: program-slow alpha app start 20s }
  - {
      at: 20s,
      heal: program-fail alpha app start 2,
      expect: { within: 10s, throughout: true, programs: { alpha.db: 1 } },
    }
  - { at: 31s, expect: { programs: { alpha.app: 1 } } }
until: 35s
