# A NIC that is removed from the configuration stays connected. With the kernel's default settings, it would answer ARP
# for its host's addresses. The active node would then mistake it for a conflicting host, and the other nodes would
# send their heartbeats to a NIC on which nothing listens.
#
#            client 10.77.0.254
#              │
#        ┌─────┴─────────────┐
#        │        left       │
#        └─┬┬─────┬──────┬───┘
#        alpha  beta   gamma
title: a standby interface is removed from the configuration but stays connected
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  nets:
    public: { heartbeat: public }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
  packages:
    web: { nodes: [alpha, beta, gamma], resources: [{ address: 10.77.0.100, net: public }] }
files:
  poorer:
    nodes:
      alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
      beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
      gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 3s
    do: 'beta: apply poorer'
    expect: { within: 5s, revision: { alpha: 2 settled, beta: 2 settled, gamma: 2 settled } }
  # By now the active node has probed its address for conflicts.
  - at: 16s
    expect: { noAlarms: { alpha: [], beta: [], gamma: [] } }
until: 18s
always:
  outage:
    10.77.0.100: { simulator: 0ms, kernel: 100ms }
  unmoved: true
