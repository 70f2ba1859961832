# The NIC that has an address with its own MAC fails. The address and the MAC move to the standby NIC of the same node,
# that is, from the left switch to the right switch. They fail back when the cable is reconnected. Then an operator
# moves them while both NICs are healthy.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: a cable is pulled from an interface that carries a virtual IP with its own MAC address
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
    fault: cut alpha.eth0
    expect:
      within: 2s
      holder: { web: alpha }
      answers: [10.77.0.100, 'fd77::100']
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64', 'client fd77::100': '02:ba:73:00:00:64' }
  - at: 8s
    heal: cut alpha.eth0
    expect:
      within: 6s
      carried: { 10.77.0.1: alpha.eth0 }
      answers: [10.77.0.100, 'fd77::100']
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64', 'client fd77::100': '02:ba:73:00:00:64' }
      events: { 'alpha switch-done': 1 }
  - at: 14s
    do: 'alpha: link switch --net public --to eth1'
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth1 }
      answers: [10.77.0.100, 'fd77::100']
      neighbour: { client 10.77.0.100: '02:ba:73:00:00:64', 'client fd77::100': '02:ba:73:00:00:64' }
until: 17s
always:
  outage:
    10.77.0.100: { simulator: 100ms, kernel: 600ms }
    'fd77::100': { simulator: 100ms, kernel: 600ms }
