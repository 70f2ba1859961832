# The daemon of the active node hangs, while its program keeps running. Its switch ports are disabled, which does not
# keep it from writing to a disk. The package stays down until the power switch, which fails at first, has fenced the
# node.
#
#      client ── switch ── alpha, beta, gamma
title: an exclusive package waits for power fencing, even after the switch ports of its node are disabled
topology:
  switches: [switch]
  nodes: { alpha: { eth0: switch }, beta: { eth0: switch }, gamma: { eth0: switch } }
  fences: { ports: { shuts: ports }, pdu: { shuts: power } }
  clients:
    client: { switch: switch, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
cluster:
  fenceAgents:
    - { command: [/lab/ports], cuts: ports }
    - { command: [/lab/pdu], cuts: power }
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
  packages:
    web:
      nodes: [alpha, beta, gamma]
      exclusive: true
      resources:
        - { address: 10.77.0.100, net: public }
        - exec: { start: /lab/program, stop: /lab/program, monitor: /lab/program }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha }, programs: { alpha.web: 1, beta.web: 0 } }
  - at: 4s
    fault: fence-fail pdu
  - at: 5s
    fault: freeze alpha
  - at: 7s
    expect: { within: 3s, throughout: true, holder: { web: null }, programs: { alpha.web: 1, beta.web: 0 } }
  - at: 10s
    heal: fence-fail pdu
    expect: { within: 6s, holder: { web: beta }, programs: { alpha.web: 0, beta.web: 1 } }
until: 16s
always:
  outage: {}
