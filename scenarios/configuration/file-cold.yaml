# Without --cold, the change is refused. Clients see an outage for as long as the restart and an election outlast the
# lease.
#
#            client 10.77.0.254
#              │
#        ┌─────┴─────────────┐
#        │        left       │
#        └─┬──────┬──────┬───┘
#        alpha  beta   gamma
title: a change of the heartbeat port is applied, which restarts batond on all nodes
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
  port: { port: 7790 }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha, mail: beta } }
  - at: 4s
    do: 'alpha: apply port'
    exit: 1
  - at: 6s
    do: 'alpha: apply port --cold'
    expect:
      within: 10s
      revision: { alpha: 2 settled, beta: 2 settled, gamma: 2 settled }
      holder: { web: alpha, mail: beta }
until: 16s
always:
  outage:
    10.77.0.100: { simulator: 1500ms, kernel: 4s }
    10.77.0.110: { simulator: 1500ms, kernel: 4s }
