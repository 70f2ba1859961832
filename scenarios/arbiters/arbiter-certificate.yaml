# The nodes' client certificate expires. Both nodes raise an alarm, service continues because both are up, and a new
# certificate is loaded without a restart. Then etcd's own certificate expires and a node fails. The survivor has no
# majority, releases the address within its lease, and serves again once etcd presents a valid certificate.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: the TLS certificates of the etcd arbiter expire
labs: [kernel]
why: the simulated arbiter does not use TLS; arbiter-dead covers an arbiter that refuses every request
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart }
    beta: { eth0: left, eth1: right, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
  certificates: true
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  quorum: { arbiter: { etcd: { endpoints: ['https://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 8s
      holder: { web: alpha }
      noAlarms: { alpha: [], beta: [] }
  - at: 8s
    fault: certificate-over client
    expect:
      within: 10s
      holder: { web: alpha }
      alarms: { alpha: [arbiter-unreachable], beta: [arbiter-unreachable] }
  - at: 19s
    heal: certificate-over client
    expect:
      within: 10s
      holder: { web: alpha }
      noAlarms: { alpha: [], beta: [] }
  - at: 30s
    fault: certificate-over server
    expect:
      within: 10s
      holder: { web: alpha }
      alarms: { alpha: [arbiter-unreachable], beta: [arbiter-unreachable] }
  - at: 41s
    fault: power-off alpha
    expect:
      within: 2s
      dark: [10.77.0.100]
  - at: 43s
    expect:
      within: 3s
      throughout: true
      dark: [10.77.0.100]
  - at: 47s
    heal: certificate-over server
    expect:
      # etcd's gateway uses this certificate to call its own server, and backs off for up to 13 s after 17 s of
      # failures.
      within: 20s
      holder: { web: beta }
      answers: [10.77.0.100]
until: 70s
always:
  twoHolders: 0s
