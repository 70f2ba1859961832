# Each node is in its own subnet, and advertises the virtual IP to the router while it has the address. The outage of a
# planned move is the handover plus one routing update.
#
#      client, arbiter ── outside ── router ─┬─ left ─── alpha
#                                            └─ right ── beta
title: a virtual IP on a routed network is moved to another subnet and back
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
    do: 'alpha: package move web --to beta'
    expect:
      within: 1s
      holder: { web: beta }
      answers: [192.0.2.100]
      noAlarms: { alpha: [], beta: [] }
  - at: 5s
    do: 'alpha: package move web --to alpha'
    expect:
      within: 1s
      holder: { web: alpha }
      answers: [192.0.2.100]
      noAlarms: { alpha: [], beta: [] }
until: 6s
always:
  outage: { 192.0.2.100: 100ms }
