# The routing daemon returns before a reachability probe fails, so the package stays where it is. While the router is
# down, no node has a quorum. The package returns by itself afterward.
#
#      client, arbiter ── outside ── router ─┬─ left ─── alpha
#                                            └─ right ── beta
title: the routing daemon of the active node dies, and later the router stops forwarding
labs: [simulator]
why: only the simulator has a router
topology:
  switches: [left, right, outside]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: right }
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
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.1.1/24, targets: [10.77.1.254] }
    beta:
      public: { primary: eth0, address: 10.77.2.1/24, targets: [10.77.2.254] }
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
    fault: bgp-off alpha
    expect:
      within: 1s
      throughout: true
      holder: { web: alpha }
  - at: 5s
    heal: bgp-off alpha
    expect:
      within: 1500ms
      answers: [192.0.2.100]
  - at: 7s
    fault: router-off
    expect:
      within: 1500ms
      holder: { web: null }
  - at: 8500ms
    heal: router-off
    expect:
      within: 3s
      peace: [alpha, beta]
      answers: [192.0.2.100]
until: 11500ms
