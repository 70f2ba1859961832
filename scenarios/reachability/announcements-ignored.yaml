# The new active node also sends an ordinary ARP request from the virtual IP to each ping target, which updates the
# router's entry.
#
#      router ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma (only a voter)
title: the router ignores gratuitous ARP, and still follows a failover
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
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 8s
    fault: ignore-announcements router
  - at: 9s
    fault: power-off alpha
    expect:
      within: 4s
      holder: { web: beta }
      answers: [10.77.0.100]
  - at: 13s
    expect:
      within: 5s
      throughout: true
      noAlarms: { beta: [unreachable] }
until: 19s
always:
  outage: { 10.77.0.100: 3s }
