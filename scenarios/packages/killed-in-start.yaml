# The keeper (the process supervisor) finishes the start command without a daemon, and the next daemon continues from
# there. Nothing is started twice.
#
#      client ── switch ── alpha, beta, gamma
title: batond is killed while a program is starting
topology:
  switches: [switch]
  nodes: { alpha: { eth0: switch }, beta: { eth0: switch }, gamma: { eth0: switch } }
  clients:
    client: { switch: switch, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
cluster:
  timing: { nodeTimeout: 4s }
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
        - script: /lab/program
        - { service: [/lab/program, serve], deferred: true }
steps:
  - at: 0s
    expect: { within: 7s, holder: { web: alpha }, programs: { alpha.web: 2, beta.web: 0 } }
  - at: 7s
    fault: program-slow beta web start 3s
  - at: 8s
    ask: 'gamma: package move web --to beta'
  - at: 10s
    fault: kill beta
    expect: { dark: [10.77.0.100], programs: { alpha.web: 0, beta.web: 1 } }
  - at: 10200ms
    heal: kill beta
    expect: { within: 5s, holder: { web: beta }, programs: { alpha.web: 0, beta.web: 2 } }
until: 16s
