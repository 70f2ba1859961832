# Whether or not enough heartbeats survive the noise, no corrupt message is ever accepted and nothing moves. Corrupting
# one byte in a thousand loses an occasional heartbeat, and one in a hundred loses nearly all of them.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐          ┌──────────┐
#        │   left   │          │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           hb0    hb0
#        alpha  beta           alpha  beta
#          └──serial line───────────────┘
title: a serial line corrupts some bytes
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
    fault: serial-noise 0.1%
    expect:
      within: 4s
      throughout: true
      peers: { alpha.beta: alive, beta.alpha: alive }
      noAlarms: { alpha: [other-key, other-file], beta: [other-key, other-file] }
  - at: 9s
    heal: serial-noise 0.1%
  - at: 9s
    fault: serial-noise 1%
    expect:
      within: 5s
      throughout: true
      peers: { alpha.beta: alive, beta.alpha: alive }
      noAlarms: { alpha: [other-key, other-file], beta: [other-key, other-file] }
  - at: 15s
    heal: serial-noise 1%
    expect:
      within: 5s
      paths: { alpha.beta.serial: up, beta.alpha.serial: up }
      noAlarms: { alpha: [], beta: [] }
until: 20s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  still: true
  unmoved: true
