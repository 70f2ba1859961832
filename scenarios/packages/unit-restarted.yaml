# An administrator restarts the package's unit. baton notices the exit of its process, and leaves the package where it
# is. When the unit crashes later, the package fails over long before the next regular monitor.
#
#      client ── switch ── alpha, beta, gamma
title: a restart of a unit moves nothing, and its crash causes a failover within a second
labs: [simulator]
why: a restart of a program by an administrator exists in the simulator only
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
      nodes: [alpha, beta, gamma]
      exclusive: false
      resources:
        - { address: 10.77.0.100, net: public }
        - systemd: app.service
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 5s
    fault: program-restart alpha web 1 500ms
  - at: 7s
    expect: { holder: { web: alpha }, programs: { alpha.web: 1 } }
  - at: 8s
    fault: program-die alpha web 1
    expect: { within: 1s, holder: { web: beta } }
until: 11s
