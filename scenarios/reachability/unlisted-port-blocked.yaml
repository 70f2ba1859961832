# The service listens on beta, so the port does not belong to a single call or transfer.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: a planned move to a node that blocks an unlisted high port is undone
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
      ports: [80]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 3s
    fault: use-port client 10.77.0.100 tcp 8443 500ms
  - at: 3s
    fault: block-port beta 8443
  - at: 12s
    do: 'alpha: package move web'
    exit: 1
    expect: { holder: { web: alpha } }
until: 15s
