# Frames that arrive late, corrupted, in bursts or in only one direction must not be mistaken for a failed NIC.
# Heartbeats have another path, full polling retries, and nothing moves.
#
#              client, etcd
#                 │
#        ┌────────┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: links delay, corrupt and hold back frames, and no failover happens
labs: [simulator]
why: only the simulator can delay and corrupt frames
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
    fault: delay 20ms
  - at: 8s
    heal: delay 20ms
  - at: 8s
    fault: corrupt 5%
  - at: 11s
    heal: corrupt 5%
  - at: 11s
    fault: clog alpha.hb0
    expect:
      within: 2s
      paths: { alpha.beta.private1: down }
      peers: { alpha.beta: alive, beta.alpha: alive }
  - at: 13s
    heal: clog alpha.hb0
  - at: 14s
    fault: drop-trunk left-right
  - at: 17s
    heal: drop-trunk left-right
  - at: 18s
    fault: clog-trunk left-right
  - at: 20s
    heal: clog-trunk left-right
    expect:
      within: 5s
      holder: { web: alpha }
      peers: { alpha.beta: alive, beta.alpha: alive }
      health: { alpha.eth0: up, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
      noAlarms: { alpha: [], beta: [] }
until: 25s
always:
  still: true
  outage: { 10.77.0.100: 100ms }
  twoHolders: 0s
