# The returning node has skipped a revision, so it does not know which addresses were on hold. That is safe because it
# has no lease either.
#
#            client 10.77.0.254
#              │
#        ┌─────┴─────────────┐
#        │        left       │
#        └─┬──────┬──────┬───┘
#        alpha  beta   gamma
title: a node misses two configuration changes, and loads the latest one when it returns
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
  moved:
    packages:
      web: { nodes: [alpha, beta, gamma], resources: [{ address: 10.77.0.100, net: public }] }
      mail:
        {
          nodes: [beta, alpha],
          resources: [{ address: 10.77.0.110, net: public }, { address: 10.77.0.101, net: public }],
        }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha, mail: beta } }
  - at: 4s
    fault: power-off gamma
  - at: 6s
    do: 'alpha: apply more'
    expect: { within: 5s, revision: { alpha: 2 settled, beta: 2 settled } }
  - at: 10s
    do: 'beta: apply moved'
    expect: { within: 5s, revision: { alpha: 3 settled, beta: 3 settled } }
  - at: 14s
    heal: power-off gamma
    expect:
      within: 15s
      revision: { alpha: 3 settled, beta: 3 settled, gamma: 3 settled }
      noAlarms: { alpha: [], beta: [], gamma: [] }
until: 29s
always:
  outage:
    10.77.0.100: { simulator: 0ms, kernel: 100ms }
    10.77.0.110: { simulator: 0ms, kernel: 100ms }
