# The service has its own subnet on the same segment as the nodes' subnet. Its clients know nothing of the nodes'
# addresses, so the active node needs the address's prefix route on whichever NIC it answers from.
#
#            guest 10.99.0.50      router 10.77.0.254
#              │                     │
#        ┌─────┴─────────────────────┴──┐  trunk   ┌──────────┐
#        │             left             ├──────────┤  right   │
#        └─┬──────┬─────────────────────┘          └─┬──────┬─┘
#        eth0   eth0                               eth1   eth1
#        alpha  beta                               alpha  beta
title: a virtual IP in a separate subnet answers its clients on every node that it moves to
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart }
    beta: { eth0: left, eth1: right, hb0: heart }
    gamma: { hb0: heart }
  clients:
    router: { switch: left, addresses: [10.77.0.254/24, 'fd77::fe/64'] }
    guest:
      switch: left
      addresses: [10.99.0.50/24, 'fd99::50/64']
      probes: [10.99.0.100, 'fd99::100']
  routes:
    alpha: [default via 10.77.0.254 dev eth0, default via fd77::fe dev eth0]
    beta: [default via 10.77.0.254 dev eth0, default via fd77::fe dev eth0]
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
    gamma:
      private1: { primary: hb0, address: 10.78.0.3/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources:
        - { address: 10.99.0.100/24, net: public }
        - { address: 'fd99::100/64', net: public }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha }, answers: [10.99.0.100, 'fd99::100'] }
  - at: 5s
    fault: cut alpha.eth0
    expect:
      { within: 1s, carried: { 10.99.0.100: alpha.eth1 }, answers: [10.99.0.100, 'fd99::100'], routesKept: [alpha] }
  - at: 7s
    heal: cut alpha.eth0
    expect:
      { within: 3500ms, carried: { 10.99.0.100: alpha.eth0 }, answers: [10.99.0.100, 'fd99::100'], routesKept: [alpha] }
  - at: 11s
    do: 'alpha: package move web --to beta'
    expect: { within: 2s, holder: { web: beta }, answers: [10.99.0.100, 'fd99::100'], routesKept: [alpha, beta] }
until: 14s
