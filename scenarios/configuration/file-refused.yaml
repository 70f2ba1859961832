# A change is all or nothing. No node applies a configuration that any node cannot run or cannot store.
#
#            client 10.77.0.254
#              │
#        ┌─────┴─────────────┐
#        │        left       │
#        └─┬──────┬──────┬───┘
#        alpha  beta   gamma
title: a configuration is refused because a node's disk is full or an interface does not exist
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
  wrong:
    nodes:
      alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
      beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
      gamma: { public: { primary: eth0, standby: [eth7], address: 10.77.0.3/24 } }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha, mail: beta } }
  - at: 4s
    do: 'alpha: apply wrong'
    exit: 1
  - at: 6s
    fault: disk-full gamma
  - at: 6s
    do: 'alpha: apply more'
    exit: 1
    expect: { within: 1s, throughout: true, revision: { alpha: 1 settled, beta: 1 settled, gamma: 1 settled } }
  - at: 9s
    heal: disk-full gamma
  - at: 10s
    do: 'alpha: apply more'
    expect: { within: 6s, revision: { alpha: 2 settled, beta: 2 settled, gamma: 2 settled } }
until: 16s
always:
  outage:
    10.77.0.100: { simulator: 0ms, kernel: 100ms }
    10.77.0.110: { simulator: 0ms, kernel: 100ms }
