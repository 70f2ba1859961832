# The local check and the pings from the virtual IP still pass. The check from beta fails, and alpha confirms that it
# accepts no connection.
#
#      router ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma (only a voter)
title: a firewall blocks the service for everyone but the active node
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
      checks: [{ http: 'http://127.0.0.1:8080/' }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 8s
    fault: block-service alpha
    expect:
      within: 11s
      alarms: { alpha: [unreachable], beta: [unreachable] }
  - at: 19s
    expect:
      within: 6s
      holder: { web: beta }
      answers: [10.77.0.100]
      noAlarms: { alpha: [unreachable], beta: [unreachable] }
until: 25s
always:
  outage: { 10.77.0.100: 14s }
