# The frozen daemon cannot remove the address, so alpha keeps advertising it. beta advertises it with a lower metric,
# because its epoch is later.
#
#      client, arbiter ── outside ── router ─┬─ left ─── alpha
#                                            └─ right ── beta
title: batond hangs on a routed network, and the router prefers the new active node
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
    fault: freeze alpha
    expect:
      within: 2s
      holder: { web: beta }
      answers: [192.0.2.100]
  - at: 7s
    heal: freeze alpha
    expect:
      within: 1s
      throughout: true
      holder: { web: beta }
      answers: [192.0.2.100]
until: 8s
always:
  outage: { 192.0.2.100: 200ms }
