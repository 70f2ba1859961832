# This is a planned move of an IPv4 and an IPv6 address that share their own MAC. The old owner stops using the MAC
# before the new owner sends its first frame, so the switch sees the MAC move exactly once.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: an operator moves a virtual IP with its own MAC address to another node and back
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart }
    beta: { eth0: left, eth1: right, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 'fd77::fe/64']
      probes: [10.77.0.100, 'fd77::100']
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      resources:
        - { address: 10.77.0.100, net: public, mac: '02:ba:73:00:00:64' }
        - { address: 'fd77::100', net: public, mac: '02:ba:73:00:00:64' }
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100, 'fd77::100']
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64', 'client fd77::100': '02:ba:73:00:00:64' }
  - at: 5s
    do: 'alpha: package move web --to beta'
    expect:
      within: 2s
      holder: { web: beta }
      answers: [10.77.0.100, 'fd77::100']
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64', 'client fd77::100': '02:ba:73:00:00:64' }
  - at: 8s
    do: 'alpha: package move web --to alpha'
    expect:
      within: 2s
      holder: { web: alpha }
      answers: [10.77.0.100, 'fd77::100']
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64', 'client fd77::100': '02:ba:73:00:00:64' }
      noAlarms: { alpha: [], beta: [] }
until: 11s
always:
  outage:
    10.77.0.100: { simulator: 100ms, kernel: 1s }
    'fd77::100': { simulator: 100ms, kernel: 1s }
