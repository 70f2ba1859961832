# beta cannot use the service, but alpha sees that its clients are answered. The nodes only warn.
#
#      router ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma (only a voter)
title: the standby's firewall blocks its own check, and nothing moves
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
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 8s
    fault: block-checks beta
    expect:
      within: 12s
      alarms: { alpha: [probe-overruled], beta: [probe-overruled] }
      noAlarms: { alpha: [unreachable], beta: [unreachable] }
  - at: 30s
    heal: block-checks beta
    expect:
      within: 5s
      noAlarms: { alpha: [], beta: [], gamma: [] }
until: 35s
always:
  unmoved: true
  outage: { 10.77.0.100: { simulator: 0ms, kernel: 300ms } }
