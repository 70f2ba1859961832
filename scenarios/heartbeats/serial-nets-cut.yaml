# The serial line keeps the nodes from mistaking a network failure for a node failure. Both see each other as online
# and keep their leases, and an operator can move the package over the serial line alone.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐          ┌──────────┐
#        │   left   │          │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           hb0    hb0
#        alpha  beta           alpha  beta
#          └──serial line───────────────┘
title: all networks between two nodes are cut, but the serial line still works
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private: { primary: hb0, address: 10.78.0.1/24 }
      serial: { device: /lab/serial-alpha }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      private: { primary: hb0, address: 10.78.0.2/24 }
      serial: { device: /lab/serial-beta }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      paths: { alpha.beta.serial: up, beta.alpha.serial: up }
  - at: 5s
    fault: split alpha|beta
    expect:
      within: 4s
      paths:
        alpha.beta.private: down
        alpha.beta.public: down rerouted
        alpha.beta.serial: up
        beta.alpha.serial: up
      alarms: { alpha: [path-down], beta: [path-down] }
  - at: 5s
    expect:
      within: 4s
      throughout: true
      peers: { alpha.beta: alive, beta.alpha: alive }
      holder: { web: alpha }
  - at: 9s
    do: 'alpha: package move web --to beta'
    expect:
      within: 5s
      holder: { web: beta }
      answers: [10.77.0.100]
      # The relay's messages must leave room on the line for the renewals of beta's lease.
      events: { 'beta lease': 0 }
  - at: 14s
    heal: split alpha|beta
    expect:
      within: 5s
      paths: { alpha.beta.private: up, alpha.beta.public: up, alpha.beta.serial: up }
      noAlarms: { alpha: [], beta: [] }
      holder: { web: beta }
until: 19s
always:
  outage:
    10.77.0.100: { simulator: 600ms, kernel: 1500ms }
