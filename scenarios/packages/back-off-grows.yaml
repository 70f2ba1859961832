# The service fails to start on both of its nodes. The attempts come at 5, 6, 8, 12 and 20 s, and the next one is due
# at 36 s. The back-off survives the loss of a node's daemon, and `package reset-failed` ends it.
#
#      client ── switch ── alpha, beta, gamma
title: the delay between failovers doubles in a crash loop, and reset-failed retries at once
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
      nodes: [alpha, gamma]
      exclusive: false
      resources:
        - service: { command: [/lab/program, serve], restarts: 0 }
        - { address: 10.77.0.100, net: public }
steps:
  - { at: 0s, expect: { within: 4s, holder: { web: alpha } } }
  - { at: 4s, fault: program-fail alpha web start 2 }
  - { at: 4s, fault: program-fail gamma web start 2 }
  - { at: 5s, fault: program-die alpha web 1 }
  - { at: 13s, expect: { within: 6s, events: { alpha placed: 0 }, alarms: { beta: [too-many-moves] } } }
  - { at: 19s, expect: { within: 2s, events: { alpha placed: 2 } } }
  - { at: 22s, heal: program-fail alpha web start 2 }
  - { at: 22s, heal: program-fail gamma web start 2 }
  - { at: 22s, fault: kill beta, expect: { within: 6s, throughout: true, holder: { web: null } } }
  - { at: 29s, do: 'gamma: package reset-failed web', expect: { within: 1s, answers: [10.77.0.100] } }
  - { at: 30s, heal: kill beta, expect: { within: 5s, peace: [alpha, beta, gamma] } }
until: 35s
