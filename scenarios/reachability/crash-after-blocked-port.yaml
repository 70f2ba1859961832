# The first move uses up stopAfterMoves only for further moves of the same kind.
#
#      router ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma (only a voter)
title: the service fails after a move for a blocked port, and still fails over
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
      stopAfterMoves: 1
      checks: [{ tcp: 8080 }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 8s
    fault: block-port alpha 8080
    expect:
      within: 15s
      holder: { web: beta }
  - at: 24s
    heal: block-port alpha 8080
  - at: 25s
    fault: service-off beta web
    expect:
      within: 7s
      holder: { web: alpha }
until: 33s
