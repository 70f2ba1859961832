# The provider confirms every claim, but delivers the address to the other node. The package tries beta once, and then
# stays there with an alarm.
#
#      client, arbiter ── outside ── router ─┬─ left ─── alpha
#                                            └─ right ── beta
title: the provider's IDs of two nodes are swapped, and one move does not help
labs: [simulator]
why: only the simulator has a provider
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
  provider: { answersIn: 200ms, takes: 1s }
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
      providerAddresses:
        - address: 192.0.2.100
          claim: /lab/claim
          holder: /lab/holder
          ids: { alpha: '4711', beta: '4712' }
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [192.0.2.100]
  - at: 8s
    fault: swap-provider-ids alpha beta
    expect:
      within: 6s
      alarms: { alpha: [unreachable], beta: [unreachable] }
  - at: 25s
    expect:
      within: 20s
      throughout: true
      holder: { web: beta }
      alarms: { alpha: [unreachable], beta: [unreachable] }
  - at: 46s
    heal: swap-provider-ids alpha beta
    expect:
      within: 3s
      answers: [192.0.2.100]
      noAlarms: { alpha: [unreachable], beta: [unreachable] }
until: 49s
