# No probe has ever succeeded, so their failure means nothing. A planned move works too.
#
#      router ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma (only a voter)
title: a firewall drops every probe, and nothing alarms or moves
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    router: { switch: left, addresses: [10.77.0.254/24], probes: [10.77.0.100], stuck: true }
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
    gamma:
      public: { primary: eth0, address: 10.77.0.3/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
      checks: [{ http: 'http://127.0.0.1:8080/' }]
before: [block-probes]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 5s
    expect:
      within: 25s
      throughout: true
      holder: { web: alpha }
      noAlarms: { alpha: [], beta: [], gamma: [] }
  - at: 31s
    do: 'alpha: package move web --to beta'
    expect:
      within: 10s
      throughout: true
      holder: { web: beta }
      noAlarms: { alpha: [], beta: [], gamma: [] }
until: 45s
always:
  outage: { 10.77.0.100: { simulator: 0ms, kernel: 300ms } }
