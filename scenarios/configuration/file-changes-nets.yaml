# The new standby NIC is usable immediately, and gets the addresses when the primary's cable is pulled. A NIC that
# baton does not manage would answer ARP for the host's addresses, so its cable stays unplugged until the configuration
# includes it.
#
#            client 10.77.0.254
#              │
#        ┌─────┴─────────────┐
#        │        left       │
#        └─┬──────┬──────┬───┘
#        alpha  beta   gamma
title: a standby interface, a ping target and faster timing are applied, and then reverted
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left }
    beta: { eth0: left, eth1: left }
    gamma: { eth0: left, eth1: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100, 10.77.0.110]
cluster:
  nets:
    public: { heartbeat: public, upDelay: 500ms }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
  packages:
    web: { nodes: [alpha, beta, gamma], resources: [{ address: 10.77.0.100, net: public }] }
    mail: { nodes: [beta, alpha], resources: [{ address: 10.77.0.110, net: public }] }
before: [cut alpha.eth1, cut beta.eth1, cut gamma.eth1]
files:
  richer:
    timing: { heartbeat: 100ms, nodeTimeout: 800ms }
    nets:
      public: { heartbeat: public, upDelay: 500ms, targets: [10.77.0.254] }
    nodes:
      alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
      beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
      gamma: { public: { primary: eth0, standby: [eth1], address: 10.77.0.3/24 } }
  first: {}
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha, mail: beta } }
  - at: 5s
    do: 'alpha: apply richer'
    expect: { within: 5s, revision: { alpha: 2 settled, beta: 2 settled, gamma: 2 settled } }
  - at: 8s
    heal: cut gamma.eth1
  - at: 10s
    fault: cut gamma.eth0
    expect: { carried: { 10.77.0.3: gamma.eth1 } }
  - at: 11s
    heal: cut gamma.eth0
    expect: { within: 4s, carried: { 10.77.0.3: gamma.eth0 } }
  - at: 14s
    do: 'gamma: apply first'
    expect:
      within: 5s
      revision: { alpha: 3 settled, beta: 3 settled, gamma: 3 settled }
      noAlarms: { alpha: [], beta: [], gamma: [] }
until: 19s
always:
  outage:
    10.77.0.100: { simulator: 0ms, kernel: 100ms }
    10.77.0.110: { simulator: 0ms, kernel: 100ms }
  unmoved: true
