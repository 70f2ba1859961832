# Namespaces with hundreds of veths are deleted during the failover, so every address and route change has to wait for
# the kernel. The address still moves. Only the netlink worker is blocked, and no NIC is marked down because of it.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐  trunk   ┌──────────┐
#        │   left   ├──────────┤  right   │
#        └─┬──────┬─┘          └─┬──────┬─┘
#        eth0   eth0           eth1   eth1
#        alpha  beta           alpha  beta
title: a cable is pulled while the kernel is busy with hundreds of other interfaces
labs: [kernel]
why: the simulator does not model the kernel lock that is held while namespaces are deleted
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
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0
      - 10.88.0.0/16 via 10.77.0.254 dev eth0 metric 50
cluster:
  nets:
    public: { upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
steps:
  - at: 2s
    fault: rtnl-busy
  - at: 3s
    fault: rtnl-busy
  - at: 3s
    fault: cut alpha.eth0
    expect:
      within: 4s
      carried: { 10.77.0.1: alpha.eth1 }
      health: { alpha.eth0: down carrier, alpha.eth1: up }
      routesKept: [alpha]
      answers: [10.77.0.1]
      events: { 'alpha switch-done': 1, 'beta switch-started': 0 }
until: 8s
always:
  outage:
    10.77.0.1: { simulator: 1s, kernel: 2500ms }
