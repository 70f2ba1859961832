# One start of a dependent is slow and fails. The dependent has a second program with a short timeout, and a package
# without programs waits for it. Neither shortens the time that the dependent gets.
#
#      client ── switch ─┬─ alpha
#                        └─ beta
title: a short timeout elsewhere in a group does not make one failed start count as a hang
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
      resources: [{ systemd: app.service }, { systemd: { unit: agent.service, startTimeout: 3s } }]
    web: { nodes: [alpha, beta], dependsOn: app, resources: [{ address: 10.77.0.102, net: public }] }
steps:
  - { at: 4s, fault: program-slow alpha app start 6s }
  - { at: 4s, fault: program-fail alpha app start 2 }
  - { at: 5s, fault: program-die alpha app 1 }
  - { at: 7s, heal: program-slow alpha app start 6s }
  - at: 7s
    heal: program-fail alpha app start 2
    expect: { within: 10s, throughout: true, programs: { alpha.db: 1 } }
  - { at: 18s, expect: { programs: { alpha.app: 2 } } }
until: 20s
