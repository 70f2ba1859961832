# The serial line must not make a dead node look alive. Silence on it counts like silence on any other heartbeat path.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐          ┌──────────┐
#        │   left   │          │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           hb0    hb0
#        alpha  beta           alpha  beta
#          └──serial line───────────────┘
title: the active node loses power, so its serial line also goes silent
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
    fault: power-off alpha
    expect:
      within: 3s
      holder: { web: beta }
      answers: [10.77.0.100]
      peers: { beta.alpha: lost }
      paths: { beta.alpha.serial: down }
  - at: 10s
    heal: power-off alpha
    expect:
      within: 15s
      paths: { alpha.beta.serial: up, beta.alpha.serial: up, beta.alpha.private: up }
      peers: { beta.alpha: alive }
      holder: { web: beta }
until: 26s
always:
  outage:
    10.77.0.100: { simulator: 1500ms, kernel: 3s }
