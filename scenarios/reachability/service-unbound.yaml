# The local check still passes. The port refuses its clients and has no listener, which needs no confirmation.
#
#      router ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma (only a voter)
title: the service stops listening on the virtual IP, and the package fails over
labs: [simulator]
why: only the simulator can unbind a service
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
      checks: [{ tcp: 8080 }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 8s
    fault: unbind-service alpha
    expect:
      within: 10s
      alarms: { alpha: [unreachable], beta: [unreachable] }
  - at: 18s
    expect:
      within: 7s
      holder: { web: beta }
      noAlarms: { alpha: [unreachable], beta: [unreachable] }
until: 25s
