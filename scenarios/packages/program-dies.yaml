# A service dies and is restarted on the same node. When it dies again, the package fails over. It does not start on
# the next node, so the third node runs it. There the keeper (the process supervisor) is killed, and a new keeper
# starts the programs again.
#
#      client ── switch ── alpha, beta, gamma
title: a crashing program is restarted, then fails over, and skips a node where it does not start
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
        - { exec: { start: /lab/program, stop: /lab/program, monitor: /lab/program, every: 500ms, restarts: 1 } }
        - { address: 10.77.0.100, net: public }
        - service: { command: [/lab/program, serve], restarts: 1 }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha }, programs: { alpha.web: 2, beta.web: 0 } }
  - at: 5s
    fault: program-die alpha web 2
  - at: 6s
    fault: program-fail beta web start 2
    expect: { within: 1s, holder: { web: alpha }, programs: { alpha.web: 2 } }
  - at: 7s
    fault: program-die alpha web 2
    expect:
      within: 3s
      holder: { web: gamma }
      programs: { alpha.web: 0, beta.web: 0, gamma.web: 2 }
      alarms: { alpha: [program-failed], beta: [program-failed] }
  - at: 10s
    fault: keeper-kill gamma
  - at: 11s
    expect: { within: 2s, holder: { web: gamma }, programs: { gamma.web: 2 } }
until: 13s
