# The monitor of the first program hangs, as a file system's monitor does on a stalled disk. Then the second program
# dies. Its own monitor still runs, so it is restarted long before the first monitor times out.
#
#      client ── switch ── alpha, beta, gamma
title: a hung monitor command does not hide the failure of another program
labs: [simulator]
why: a fault of one single monitor exists in the simulator only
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
        - exec: { start: /lab/program, stop: /lab/program, monitor: /lab/program, every: 1s }
        - { address: 10.77.0.100, net: public }
        - systemd: { unit: app.service, every: 1s, restarts: 1 }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 5s
    fault: program-monitor-hang alpha web 1
  - at: 8s
    fault: program-die alpha web 2
    expect: { within: 2s, holder: { web: alpha }, programs: { alpha.web: 2 } }
until: 11s
always:
  outage: {}
