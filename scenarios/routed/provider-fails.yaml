# A failing API raises an alarm and moves nothing. A move is refused, and after a forced one the package is down until
# the API works again.
#
#      client, arbiter ── outside ── router ─┬─ left ─── alpha
#                                            └─ right ── beta
title: the provider's API fails, first without and then during a planned move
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
      within: 4s
      holder: { web: alpha }
      answers: [192.0.2.100]
  - at: 4s
    fault: provider-fail
    expect:
      within: 8s
      holder: { web: alpha }
      answers: [192.0.2.100]
      alarms: { alpha: [provider-failing] }
  - at: 12s
    do: 'alpha: package move web --to beta'
    exit: 1
  - at: 12s
    ask: 'alpha: package move web --to beta --force'
    expect:
      within: 3s
      holder: { web: beta }
      alarms: { beta: [provider-failing] }
  - at: 15s
    heal: provider-fail
    expect:
      within: 6s
      holder: { web: beta }
      answers: [192.0.2.100]
      noAlarms: { alpha: [], beta: [] }
until: 21s
always:
  outage: { 192.0.2.100: 9s }
