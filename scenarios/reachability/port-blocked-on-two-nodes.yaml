# This is a known limit. Only a move shows whether a node admits clients, and baton stops trying after a move that has not helped.
#
#      client ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma
title: a port is blocked on two nodes, and the package stays on the second until an operator moves it
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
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
      checks: [{ tcp: 8080 }]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 8s
    fault: block-port beta 8080
  - at: 8s
    fault: block-port alpha 8080
    expect: { within: 15s, holder: { web: beta } }
  - at: 26s
    heal: block-port alpha 8080
  - at: 28s
    expect: { within: 5s, throughout: true, holder: { web: beta }, alarms: { beta: [unreachable] } }
  - at: 33s
    do: 'beta: package move web --to alpha'
    expect: { holder: { web: alpha }, served: [web] }
until: 36s
