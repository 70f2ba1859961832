# The link of alpha stays up, but passes nothing. The nodes still exchange heartbeats on a private network, so only the
# silence of its gateway shows that alpha must give up the package.
#
#      client, arbiter ── outside ── router ─┬─ left ─── alpha ─┬─ heart
#                                            └─ right ── beta ──┘
title: the uplink of the active node stops forwarding on a routed network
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
    public: { heartbeat: public, routed: true }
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
      resources: [{ address: 192.0.2.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 4s
      holder: { web: alpha }
      answers: [192.0.2.100]
  - at: 4s
    fault: drop both alpha.eth0
    expect:
      within: 3s
      holder: { web: beta }
      answers: [192.0.2.100]
      health: { alpha.eth0: down }
  - at: 7s
    heal: drop both alpha.eth0
    expect:
      within: 1s
      throughout: true
      holder: { web: beta }
      answers: [192.0.2.100]
until: 8s
always:
  outage: { 192.0.2.100: 2s }
