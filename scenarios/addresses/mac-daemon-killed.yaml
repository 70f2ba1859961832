# batond is killed before its twelfth kernel change, in the middle of an interface failover of an address with its own
# MAC. After the restart, it finds the macvlans by name and finishes the failover.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: batond is killed while a virtual IP with its own MAC address moves to another interface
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
  - at: 5s
    fault: kill-at alpha 12
  - at: 5500ms
    fault: cut alpha.eth0
  - at: 6s
    heal: kill-at alpha 12
    expect:
      within: 6s
      carried: { 10.77.0.1: alpha.eth1 }
      answers: [10.77.0.100, 'fd77::100']
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64', 'client fd77::100': '02:ba:73:00:00:64' }
until: 14s
always:
  tcp: false
  outage:
    10.77.0.100: { simulator: 4s, kernel: 6s }
    'fd77::100': { simulator: 4s, kernel: 6s }
