# The service crashes once on each of its two nodes, so the package is banned from both. A ban is only a preference, so
# the package returns to the first node at once.
#
#      client ── switch ── alpha, beta, gamma
title: a package keeps running after its program has crashed once on each node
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
      nodes: [alpha, beta]
      exclusive: false
      resources:
        - service: { command: [/lab/program, serve], restarts: 0 }
        - { address: 10.77.0.100, net: public }
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: alpha }, programs: { alpha.web: 1 } } }
  - { at: 5s, fault: program-die alpha web 1, expect: { within: 3s, holder: { web: beta }, programs: { beta.web: 1 } } }
  - {
      at: 9s,
      fault: program-die beta web 1,
      expect: { within: 3s, holder: { web: alpha }, programs: { alpha.web: 1 } },
    }
  - { at: 13s, do: 'gamma: package reset-failed web', expect: { within: 2s, peace: [alpha, beta, gamma] } }
until: 16s
