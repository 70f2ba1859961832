# The active node reboots while no other node can take over, so the cluster state still names it. Its service does not
# come back after the reboot. The node must not answer for the address, even in the time before its first checks fail.
#
#      client ── switch ── alpha, beta, gamma
title: a rebooted active node does not serve until its required health check passes
labs: [simulator]
why: the kernel lab starts every service again when a node boots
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
    db:
      nodes: [alpha, beta]
      checks:
        - { tcp: 8080, required: true }
        - { tcp: 8081, every: 200ms, timeout: 100ms, fall: 2, rise: 1 }
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { db: alpha } } }
  - { at: 1s, fault: service-off beta db 1 }
  - { at: 9s, fault: service-off alpha db 1 }
  - { at: 9s, fault: power-off alpha }
  - { at: 9100ms, heal: power-off alpha, expect: { within: 12s, throughout: true, holder: { db: null } } }
  - { at: 22s, heal: service-off alpha db 1, expect: { within: 5s, holder: { db: alpha } } }
until: 28s
