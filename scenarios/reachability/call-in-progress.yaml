# A telephone server opens a port for each call. That port exists only on the node that accepted the call.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: a node is halted during a call, and the missing port of that call undoes nothing
labs: [simulator]
why: only the simulator has clients on further ports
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
  onTargetLoss: keep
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
      ports: [5060/udp]
before: [unbind-port beta 10002]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 3s
    fault: use-port client 10.77.0.100 udp 10002 100ms
  - at: 9s
    do: 'alpha: node halt alpha'
    expect: { within: 13s, throughout: true, holder: { web: beta }, served: [web] }
  - at: 22s
    expect: { alarms: { beta: [port-unanswered] } }
until: 24s
