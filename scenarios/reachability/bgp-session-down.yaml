# The router still answers pings from alpha, but has no route for its replies to the virtual IP. baton gives the routers
# time to converge before it moves the package.
#
#      client, arbiter ── outside ── router ─┬─ left ─── alpha
#                                            └─ right ── beta
title: the BGP session of the active node stays down, and the package fails over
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
      within: 5s
      holder: { web: alpha }
      answers: [192.0.2.100]
  - at: 8s
    fault: bgp-off alpha
    expect:
      within: 6s
      alarms: { alpha: [unreachable], beta: [unreachable] }
  - at: 14s
    expect:
      within: 10s
      holder: { web: beta }
      answers: [192.0.2.100]
      noAlarms: { alpha: [unreachable], beta: [unreachable] }
until: 24s
always:
  outage: { 192.0.2.100: 14s }
