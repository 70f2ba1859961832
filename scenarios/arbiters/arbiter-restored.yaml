# The arbiter's data is reset to a backup from a few seconds earlier. Both nodes have seen newer data, so they raise an
# alarm and ignore the arbiter until its data is erased and it is added as a voter again.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: the arbiter is restored from an older backup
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
    fault: arbiter-backup
  - at: 6s
    do: 'alpha: package disable web'
  - at: 9s
    fault: arbiter-restore
    expect:
      within: 6s
      alarms: { alpha: [arbiter-restored], beta: [arbiter-restored] }
  - at: 15s
    expect:
      within: 2s
      throughout: true
      holder: { web: alpha }
      coordinator: any
      alarms: { alpha: [arbiter-restored], beta: [arbiter-restored] }
  - at: 17s
    fault: arbiter-forget
    expect:
      within: 8s
      holder: { web: alpha }
      noAlarms: { alpha: [], beta: [] }
until: 26s
always:
  outage:
    10.77.0.100: { simulator: 10ms, kernel: 200ms }
  unmoved: true
