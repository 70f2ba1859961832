# A former leader returns, and still passes the leader check. Its data may be stale, so the address does not fail back
# to it. Two leaders raise an alarm only if they last longer than an ordinary handover, and only while both are online.
#
#      client ── switch ── alpha, beta, gamma
title: two lasting leaders raise an alarm, and move nothing
topology:
  switches: [switch]
  nodes: { alpha: { eth0: switch }, beta: { eth0: switch }, gamma: { eth0: switch } }
  clients:
    client: { switch: switch, addresses: [10.77.0.254/24] }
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
      failback: automatic
      checks: [{ tcp: 8080, every: 250ms, timeout: 200ms, fall: 2, rise: 1, leader: true }]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  # Both nodes lead for the first 12 s, as during a failover of Redis Sentinel.
  - { at: 0s, expect: { within: 5s, holder: { db: alpha } } }
  - { at: 5s, expect: { within: 9s, throughout: true, noAlarms: { alpha: [], beta: [] } } }
  - { at: 12s, fault: service-off alpha db, expect: { within: 2s, holder: { db: beta } } }
  - { at: 15s, heal: service-off alpha db, expect: { within: 20s, throughout: true, holder: { db: beta } } }
  - { at: 30s, expect: { within: 4s, alarms: { alpha: [several-leaders], beta: [several-leaders] } } }
  - { at: 36s, fault: power-off alpha, expect: { within: 3s, noAlarms: { beta: [several-leaders] } } }
until: 40s
