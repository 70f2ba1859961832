# All networks are healthy, but the web server on the active node dies, so the address moves to a node where it runs. A
# check that fails on all nodes causes no move.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴────────────────┐
#        │          switch         │
#        └─┬──────┬─────────┬────┬─┘
#        eth0   eth1      eth0  eth1
#          alpha             beta
title: a health check fails on one node, and then on both
topology:
  switches: [switch]
  nodes:
    alpha: { eth0: switch, eth1: switch }
    beta: { eth0: switch, eth1: switch }
  clients:
    client:
      switch: switch
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
    arbiter: { switch: switch, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      checks:
        - { tcp: 8080, every: 200ms, timeout: 100ms, fall: 3, rise: 2 }
        - { http: 'http://127.0.0.1:8081/health', every: 500ms, timeout: 400ms, fall: 2, rise: 2 }
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: service-off alpha web
    expect:
      within: 3s
      holder: { web: beta }
      answers: [10.77.0.100]
  - at: 8s
    heal: service-off alpha web
  - at: 11s
    fault: service-off beta web
    expect:
      within: 4s
      holder: { web: alpha }
  - at: 15s
    fault: service-off alpha web
    expect:
      within: 4s
      holder: { web: alpha }
      alarms: { alpha: [check-failed-nowhere-to-go] }
  - at: 19s
    heal: service-off beta web
    expect:
      within: 4s
      holder: { web: beta }
  - at: 23s
    heal: service-off alpha web
until: 26s
always:
  outage:
    10.77.0.100: { simulator: 50ms, kernel: 200ms }
