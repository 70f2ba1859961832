# Without `ports`, baton cannot know that the port belongs to one call, so the command fails and suggests that key.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: the missing port of a call undoes the move of a package that lists no ports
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
      checks: [{ tcp: 8080 }]
before: [unbind-port beta 10002]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 3s
    fault: use-port client 10.77.0.100 udp 10002 100ms
  - at: 3s
    fault: use-port client 10.77.0.100 udp 5060 500ms
  - at: 9s
    do: 'alpha: package move web'
    exit: 1
    expect: { holder: { web: alpha } }
until: 12s
