# The serial adapter is unplugged from beta and plugged in again. The path goes down with an alarm that names the
# device, and recovers by itself. Nothing else happens.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐          ┌──────────┐
#        │   left   │          │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           hb0    hb0
#        alpha  beta           alpha  beta
#          └──serial line───────────────┘
title: the adapter of a serial line is unplugged and plugged in again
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
    fault: serial-unplug beta
    expect:
      within: 4s
      paths: { alpha.beta.serial: down, beta.alpha.serial: down, alpha.beta.private: up }
      alarms: { alpha: [path-down], beta: [path-down] }
  - at: 8s
    heal: serial-unplug beta
    expect:
      within: 5s
      paths: { alpha.beta.serial: up, beta.alpha.serial: up }
      noAlarms: { alpha: [], beta: [] }
until: 13s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  still: true
  unmoved: true
