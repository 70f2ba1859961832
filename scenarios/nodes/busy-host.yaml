# The load consists of four busy loops across all processors, repeated loading of a firewall with 100,000 elements, and
# the deletion of namespaces with hundreds of NICs. With the default timing, nothing should move. On a kernel without
# preemption, leases usually expire; see "Busy hosts" in docs/reference/limits.md.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: the host is under heavy load for a minute
labs: [kernel]
why: it tests load on a real kernel
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart }
    beta: { eth0: left, eth1: right, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: cpu-busy 4
  - at: 5s
    fault: firewall-busy alpha
  - at: 20s
    fault: rtnl-busy
  - at: 65s
    heal: firewall-busy alpha
  - at: 65s
    heal: cpu-busy 4
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100]
      coordinator: any
until: 70s
always:
  still: true
  unmoved: true
