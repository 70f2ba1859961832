# The client still connects after the check from beta has failed, so beta confirms nothing when that client is banned.
#
#      router ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma (only a voter)
title: the standby is shut out before a client is refused, and nothing moves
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
      within: 14s
      alarms: { alpha: [probe-overruled] }
  - at: 24s
    fault: ban-client alpha router
    expect:
      within: 16s
      alarms: { alpha: [unreachable] }
until: 44s
always:
  unmoved: true
