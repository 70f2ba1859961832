# Each node has one interface, and alpha's loses all large frames. The two nodes alone cannot tell whose cable is at fault,
# but the ping target answers the full-size pings of beta and not those of alpha.
#
#      client, router ── left ─┬─ alpha eth0
#                              └─ beta eth0
title: the only interface of a node loses large frames, and its package moves to the other node
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 7s
      holder: { web: alpha }
  - at: 8s
    fault: small-frames alpha.eth0
    expect:
      within: 22s
      holder: { web: beta }
      health: { alpha.eth0: up small-frames, beta.eth0: up }
      alarms: { alpha: [link-degraded] }
      noAlarms: { beta: [link-degraded] }
until: 30s
