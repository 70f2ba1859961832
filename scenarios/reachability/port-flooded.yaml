# After its only client is banned, the port gets attempts and completes none. A connection from beta shows that it works.
#
#      router ─┬─ left ─┬─ alpha
#       guest ─┘        ├─ beta
#                       └─ gamma (only a voter)
title: a SYN flood reaches a port that serves no client, and nothing moves
labs: [simulator]
why: only the simulator can send the flood
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    router: { switch: left, addresses: [10.77.0.254/24], probes: [10.77.0.100], stuck: true }
    guest: { switch: left, addresses: [10.77.0.50/24] }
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
  - at: 8s
    fault: syn-flood guest 10.77.0.100
    expect:
      within: 20s
      throughout: true
      noAlarms: { alpha: [unreachable], beta: [unreachable] }
until: 29s
always:
  unmoved: true
