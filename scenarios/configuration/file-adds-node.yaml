# delta has the new configuration from the start, and the other nodes ignore it until that configuration is applied.
# After its removal, delta stays idle and raises an alarm.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────────────────────┐
#        │           left           │
#        └─┬──────┬──────┬──────┬───┘
#        alpha  beta   gamma  delta
title: a node is added to a running cluster, and then removed again
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
    delta: { eth0: left }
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
differs:
  delta:
    nodes:
      alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
      beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
      gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
      delta: { public: { primary: eth0, address: 10.77.0.4/24 } }
files:
  four:
    nodes:
      alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
      beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
      gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
      delta: { public: { primary: eth0, address: 10.77.0.4/24 } }
  first: {}
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha, mail: beta } }
  - at: 5s
    do: 'alpha: apply four'
    expect:
      within: 6s
      revision: { alpha: 2 settled, beta: 2 settled, gamma: 2 settled, delta: 2 settled }
      voters: { alpha: [alpha, beta, delta, gamma] }
  - at: 11s
    do: 'alpha: apply first'
    expect:
      within: 6s
      revision: { alpha: 3 settled, beta: 3 settled, gamma: 3 settled }
      voters: { alpha: [alpha, beta, gamma] }
      alarms: { delta: [node-removed] }
      noAlarms: { alpha: [], beta: [], gamma: [] }
until: 17s
always:
  outage:
    10.77.0.100: { simulator: 0ms, kernel: 100ms }
    10.77.0.110: { simulator: 0ms, kernel: 100ms }
