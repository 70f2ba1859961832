# All three sources fail, but a connection from beta shows that the port works.
#
#      router ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma (only a voter)
title: the firewall refuses three hosts, and nothing moves
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    router:
      { switch: left, addresses: [10.77.0.254/24, 10.77.0.65/24, 10.77.0.66/24], probes: [10.77.0.100], stuck: true }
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
    fault: ban-client alpha router
    expect:
      within: 20s
      throughout: true
      noAlarms: { alpha: [unreachable], beta: [unreachable] }
until: 29s
always:
  unmoved: true
