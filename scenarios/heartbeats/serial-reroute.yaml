# When the private network is cut, full heartbeats are rerouted over the public network even though the serial line
# works, because the line carries less information and is a single slow link. Then the line is cut too, with no further
# effect.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐          ┌──────────┐
#        │   left   │          │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           hb0    hb0
#        alpha  beta           alpha  beta
#          └──serial line───────────────┘
title: the private heartbeat network is cut, and then the serial line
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

  - at: 4s
    fault: cut alpha.hb0
    expect:
      within: 3s
      paths:
        {
          alpha.beta.private: down,
          alpha.beta.public: up rerouted,
          beta.alpha.public: up rerouted,
          alpha.beta.serial: up,
        }
      peers: { alpha.beta: alive, beta.alpha: alive }
  - at: 7s
    fault: serial-cut
    expect:
      within: 3s
      paths: { alpha.beta.serial: down, beta.alpha.serial: down, alpha.beta.public: up rerouted }
      alarms: { alpha: [path-down, rerouted] }
      peers: { alpha.beta: alive, beta.alpha: alive }
      holder: { web: alpha }
  - at: 11s
    heal: serial-cut
  - at: 11s
    heal: cut alpha.hb0
    expect:
      within: 6s
      paths: { alpha.beta.private: up, alpha.beta.public: up, alpha.beta.serial: up }
      noAlarms: { alpha: [], beta: [] }
until: 17s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  unmoved: true
