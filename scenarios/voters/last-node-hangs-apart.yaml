# With `quorum: none`, both nodes serve during a partition, and neither needs a lease. alpha's daemon hangs before the
# partition ends, so beta has to give way. It takes the address back when alpha is off.
#
#          client   router
#            │        │
#        ┌───┴────────┴───┐
#        │ left           │
#        └───┬────────┬───┘
#           eth0     eth0
#          alpha     beta
title: both nodes serve during a partition, one daemon hangs, and the other node gives way (O7)
labs: [simulator]
why: it tests only membership rules, and maintenance mode tests the open gate on the kernel
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.50/24]
      probes: [10.77.0.100]
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: split alpha|beta
  - at: 10s
    fault: freeze alpha
  - at: 12s
    heal: split alpha|beta
    expect: { within: 12s, holder: { web: alpha }, alarms: { beta: [address-in-use] } }
  - at: 25s
    say: beta keeps waiting
    expect: { within: 5s, throughout: true, holder: { web: alpha } }
  - at: 30s
    fault: power-off alpha
    expect: { within: 3s, holder: { web: beta } }
until: 34s
always:
  twoHolders: 19s
