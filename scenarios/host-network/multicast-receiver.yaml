# A program on alpha has joined a multicast group on the primary NIC. After the failover, the standby NIC has joined it
# too, so the stream continues. It also continues after a restart of batond, and after the failback.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a multicast receiver keeps receiving after an interface failover
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1]
      tcp: [10.77.0.1]
  multicast: { node: alpha, nic: eth0, group: 239.77.0.1, from: client }
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 1s
    expect:
      within: 1s
      multicast: true
  - at: 2s
    fault: cut alpha.eth0
  - at: 2800ms
    expect:
      within: 1s
      carried: { 10.77.0.1: alpha.eth1 }
      multicast: true
  - at: 4s
    fault: restart alpha
  - at: 4500ms
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth1 }
      multicast: true
  - at: 7s
    heal: cut alpha.eth0
  - at: 9s
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth0 }
      multicast: true
until: 12100ms
always:
  outage:
    10.77.0.1: { simulator: 30ms, kernel: 300ms }
