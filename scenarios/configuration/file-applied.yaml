# The operator runs the command on a node that may or may not be the coordinator. The addresses that were already
# served lose no packet.
#
#            client 10.77.0.254
#              │
#        ┌─────┴─────────────┐
#        │        left       │
#        └─┬──────┬──────┬───┘
#        alpha  beta   gamma
title: a configuration that adds a virtual IP and a package is applied
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100, 10.77.0.110, 10.77.0.101, 10.77.0.120]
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
files:
  more:
    packages:
      web:
        {
          nodes: [alpha, beta, gamma],
          resources: [{ address: 10.77.0.100, net: public }, { address: 10.77.0.101, net: public }],
        }
      mail: { nodes: [beta, alpha], resources: [{ address: 10.77.0.110, net: public }] }
      db: { nodes: [gamma, alpha], resources: [{ address: 10.77.0.120, net: public }] }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha, mail: beta } }
  - at: 5s
    do: 'beta: apply more'
    expect: { within: 1s, answers: [10.77.0.101, 10.77.0.120] }
  - at: 7s
    expect:
      within: 5s
      revision: { alpha: 2 settled, beta: 2 settled, gamma: 2 settled }
      noAlarms: { alpha: [], beta: [], gamma: [] }
until: 12s
always:
  outage:
    10.77.0.100: { simulator: 0ms, kernel: 100ms }
    10.77.0.110: { simulator: 0ms, kernel: 100ms }
  unmoved: true
