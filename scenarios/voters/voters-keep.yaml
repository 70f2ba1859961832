# With `onArbiterLoss: keep`, alpha is the only voter after beta fails, so the loss of the arbiter changes nothing.
# Then alpha loses power too, and beta boots alone. It learns from the arbiter that only alpha has the newest cluster
# state, and waits for alpha.
#
#         client  arbiter
#              │  │
#        ┌─────┴──┴─┐  trunk   ┌──────────┐     ┌──────────┐
#        │   left   ├──────────┤  right   │     │  heart   │
#        └─┬──────┬─┘          └─┬──────┬─┘     └─┬──────┬─┘
#        eth0   eth0           eth1   eth1       hb0    hb0
#        alpha  beta           alpha  beta      alpha  beta
title: a node fails and then the arbiter; the other node keeps serving, and the returning node waits for it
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
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } }, onArbiterLoss: keep, startWait: 1s }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      voters: { alpha: ['@arbiter', alpha, beta], beta: ['@arbiter', alpha, beta] }
  - at: 5s
    fault: power-off beta
    expect:
      within: 5s
      voters: { alpha: [alpha] }
      holder: { web: alpha }
  - at: 10s
    fault: arbiter-off
    expect:
      within: 5s
      throughout: true
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 15s
    heal: arbiter-off
  - at: 16s
    fault: power-off alpha
  - at: 16s
    heal: power-off beta
    expect:
      within: 8s
      waiting: { beta: latest-state }
  - at: 24s
    expect:
      within: 3s
      throughout: true
      dark: [10.77.0.100]
      coordinator: null
  - at: 27s
    heal: power-off alpha
    expect:
      within: 10s
      holder: { web: alpha }
      voters: { alpha: ['@arbiter', alpha, beta], beta: ['@arbiter', alpha, beta] }
until: 38s
always:
  twoHolders: 0s
