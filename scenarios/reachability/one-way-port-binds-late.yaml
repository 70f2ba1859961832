# Like dnsmasq with bind-dynamic, the service binds to the virtual IP only when that arrives.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: a standby that binds its UDP port on arrival raises no alarm, and keeps the package
labs: [simulator]
why: only the simulator has one-way services
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  onTargetLoss: keep
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
      ports: [69/udp]
before: [mute-port alpha 69, mute-port beta 69, unbind-port beta 69]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 3s
    expect: { within: 18s, throughout: true, noAlarms: { alpha: [], beta: [] } }
  - at: 8s
    ask: 'alpha: package move web'
  - at: 9s
    heal: unbind-port beta 69
  - at: 21s
    expect: { holder: { web: beta }, served: [web] }
until: 23s
