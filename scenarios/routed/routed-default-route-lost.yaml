# The active node loses its default route. Its gateway still answers, and the heartbeats use a private network, so only
# the routing table shows that no reply reaches a client.
#
#      client, arbiter ── outside ── router ─┬─ left ─── alpha ─┬─ heart
#                                            └─ right ── beta ──┘
title: the active node loses its default route on a routed network
labs: [simulator]
why: only the simulator has a router
topology:
  switches: [left, right, outside, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: right, hb0: heart }
  routes:
    alpha: [default via 10.77.1.254 dev eth0]
    beta: [default via 10.77.2.254 dev eth0]
  router:
    ports: { left: [10.77.1.254/24], right: [10.77.2.254/24], outside: [10.99.0.254/24] }
  clients:
    client: { switch: outside, addresses: [10.99.0.1/24], probes: [192.0.2.100] }
    arbiter: { switch: outside, addresses: [10.99.0.9/24] }
  arbiter: arbiter
cluster:
  nets:
    public: { routed: true }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.1.1/24, targets: [10.77.1.254] }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.2.1/24, targets: [10.77.2.254] }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.99.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      failback: automatic
      resources: [{ address: 192.0.2.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 4s
      holder: { web: alpha }
      answers: [192.0.2.100]
  - at: 4s
    fault: remove-route alpha default
    expect:
      within: 7s
      holder: { web: beta }
      answers: [192.0.2.100]
      alarms: { alpha: [no-way-out] }
  - at: 11s
    say: The package does not fail back while the route is missing.
    expect:
      within: 7s
      throughout: true
      holder: { web: beta }
      answers: [192.0.2.100]
  - at: 18s
    heal: remove-route alpha default
    expect:
      within: 2s
      noAlarms: { alpha: [no-way-out] }
      answers: [192.0.2.100]
until: 20s
always:
  outage: { 192.0.2.100: 7s }
