# Other software elects the leader, and only the leader passes the check. The replicas raise no alarm. The address follows four
# quick switchovers without any back-off. When the leader dies, the address stays down until a replica is promoted.
#
#      client ── switch ── alpha, beta, gamma
title: a virtual IP follows a leader that other software elects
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
      nodes: [alpha, beta, gamma]
      checks: [{ tcp: 8080, every: 200ms, timeout: 100ms, fall: 2, rise: 1, leader: true }]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { db: alpha } } }
  - { at: 5s, fault: service-off beta db }
  - { at: 5s, fault: service-off gamma db }
  - { at: 7s, expect: { within: 2s, throughout: true, peace: [alpha, beta, gamma] } }
  - { at: 10000ms, fault: service-off alpha db }
  - { at: 10000ms, heal: service-off gamma db, expect: { within: 1400ms, holder: { db: gamma } } }
  - { at: 11500ms, fault: service-off gamma db }
  - { at: 11500ms, heal: service-off beta db, expect: { within: 1400ms, holder: { db: beta } } }
  - { at: 13000ms, fault: service-off beta db }
  - { at: 13000ms, heal: service-off alpha db, expect: { within: 1400ms, holder: { db: alpha } } }
  - { at: 14500ms, fault: service-off alpha db }
  - { at: 14500ms, heal: service-off gamma db, expect: { within: 1400ms, holder: { db: gamma } } }
  - { at: 17s, fault: power-off gamma }
  - { at: 18s, expect: { within: 2s, throughout: true, holder: { db: null } } }
  - { at: 21s, heal: service-off beta db, expect: { within: 2s, holder: { db: beta } } }
until: 24s
