# This works like a confirmed commit on a router: an operator who is locked out by the change only has to wait for the
# rollback.
#
#            client 10.77.0.254
#              │
#        ┌─────┴─────────────┐
#        │        left       │
#        └─┬──────┬──────┬───┘
#        alpha  beta   gamma
title: an unconfirmed configuration is rolled back, and a confirmed one stays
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
  - at: 4s
    do: 'alpha: apply more --confirm 5s'
    expect: { revision: { alpha: 2 unconfirmed, beta: 2 unconfirmed, gamma: 2 unconfirmed } }
  - at: 9s
    expect: { within: 6s, revision: { alpha: 3 settled, beta: 3 settled, gamma: 3 settled }, dark: [10.77.0.101] }
  - at: 14s
    do: 'beta: apply more --confirm 1m'
  - at: 17s
    do: 'gamma: apply --keep'
    expect: { within: 3s, revision: { alpha: 4 settled, beta: 4 settled, gamma: 4 settled } }
until: 20s
always:
  outage:
    10.77.0.100: { simulator: 0ms, kernel: 100ms }
    10.77.0.110: { simulator: 0ms, kernel: 100ms }
