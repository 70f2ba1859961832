# The administrator has asked for at most two automatic failovers. After them the package stays down when its node loses power,
# until `package reset-failed` clears the count.
#
#      client ── switch ── alpha, beta, gamma
title: stopAfterMoves stops failovers until an operator resets the count
labs: [simulator]
why: it tests one rule of placement, and node-off tests the same failover on the kernel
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
      stopAfterMoves: 2
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: alpha }, coordinator: beta } }
  - { at: 5s, fault: power-off alpha, expect: { within: 2s, holder: { web: gamma } } }
  - { at: 7s, heal: power-off alpha }
  - { at: 14s, fault: power-off gamma, expect: { within: 2s, holder: { web: alpha } } }
  - { at: 16s, heal: power-off gamma }
  - { at: 23s, fault: power-off alpha, expect: { within: 6s, throughout: true, holder: { web: null } } }
  - { at: 29s, expect: { within: 1s, alarms: { beta: [too-many-moves, package-down] } } }
  - { at: 30s, do: 'gamma: package reset-failed web', expect: { within: 1s, holder: { web: gamma } } }
until: 32s
