# The active node's disk is twenty times slower, each kernel call takes 20 ms longer, and its daemon pauses briefly,
# but it keeps serving. Its state directory then becomes read-only, which only raises an alarm. The other node's state
# file is corrupted, so it restarts with no state and becomes a voter again.
#
#              client, etcd
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: a node with a slow kernel and disk keeps serving, and a node with a damaged state file rejoins
labs: [simulator]
why: only the simulator can slow down system calls and damage the state file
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
    etcd: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: etcd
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
  - at: 5s
    fault: disk-slow alpha 20
  - at: 5s
    fault: kernel-slow alpha 20ms
  - at: 7s
    fault: pause alpha effect 3 150ms
  - at: 10s
    heal: disk-slow alpha 20
  - at: 10s
    heal: kernel-slow alpha 20ms
  - at: 11s
    fault: disk-read-only alpha
    expect:
      within: 2s
      holder: { web: alpha }
  - at: 14s
    heal: disk-read-only alpha
  - at: 16s
    fault: kill beta
  - at: 16200ms
    fault: disk-torn beta
  - at: 16500ms
    fault: start beta
    expect:
      within: 8s
      peers: { alpha.beta: alive, beta.alpha: alive }
      voters: { alpha: [alpha, beta, '@arbiter'] }
      holder: { web: alpha }
      noAlarms: { alpha: [], beta: [] }
until: 25s
always:
  outage: { 10.77.0.100: 10ms }
  twoHolders: 0s
