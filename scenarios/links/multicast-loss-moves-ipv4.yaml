# This is a known limit. IPv4 clients need no multicast, but its loss is baton's only sign that broadcasts are lost too.
#
#      client ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma
title: a package with only IPv4 leaves an interface that loses multicast, which resets its connection
labs: [simulator]
why: only the simulator counts the connections that are reset
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    client:
      {
        switch: left,
        addresses: [10.77.0.50/24],
        probes: [10.77.0.100],
        sessions: [{ to: 10.77.0.100, count: 1, every: 500ms }],
      }
    router: { switch: left, addresses: [10.77.0.254/24] }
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
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 8s
    fault: drop-multicast in alpha.eth0
    expect: { within: 12s, holder: { web: beta }, traffic: { reset: 1 }, alarms: { alpha: [link-impaired] } }
until: 21s
