# baton cannot know whether the new configuration caused the failure. The previous configuration is committed as a new
# revision, which the failed node loads when it returns.
#
#            client 10.77.0.254
#              │
#        ┌─────┴─────────────┐
#        │        left       │
#        └─┬──────┬──────┬───┘
#        alpha  beta   gamma
title: a node fails during the probation period of a new configuration, which is then rolled back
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
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha, mail: beta } }
  - at: 5s
    do: 'alpha: apply more'
  - at: 5s
    fault: power-off gamma
  - at: 15s
    expect: { within: 8s, revision: { alpha: 3 settled, beta: 3 settled }, dark: [10.77.0.101] }
  - at: 20s
    heal: power-off gamma
    expect: { within: 15s, revision: { alpha: 3 settled, beta: 3 settled, gamma: 3 settled } }
until: 35s
always:
  outage:
    10.77.0.100: { simulator: 0ms, kernel: 100ms }
    10.77.0.110: { simulator: 0ms, kernel: 100ms }
