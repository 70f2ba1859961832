# Incoming packets are translated to another address before they reach the input hook, so the gate must filter them
# earlier. With its daemon frozen and no node to take over, alpha stops answering, even to a client that still has its
# MAC cached.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: the service behind a virtual IP is published through DNAT
labs: [kernel]
why: the simulator has no firewall rules other than baton's own gate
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
      stuck: true
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: arbiter
  firewall:
    alpha: |
      table ip published {
        chain in { type nat hook prerouting priority dstnat; ip daddr 10.77.0.100 dnat to 10.77.0.1; }
      }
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
    expect:
      answers: [10.77.0.100]
  - at: 7s
    fault: power-off beta
  - at: 7s
    fault: freeze alpha
    expect:
      within: 2s
      dark: [10.77.0.100]
  - at: 9s
    expect:
      within: 2s
      throughout: true
      dark: [10.77.0.100]
  - at: 11s
    heal: freeze alpha
    expect:
      within: 4s
      answers: [10.77.0.100]
until: 15s
always:
  twoHolders: 0s
