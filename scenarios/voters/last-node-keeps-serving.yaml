# With `quorum: none`, beta loses power. alpha keeps answering while the router is away, and while its own daemon is
# frozen, dead or restarting. beta returns while alpha's daemon hangs, and takes the address only when alpha is off.
#
#          client   router
#            │        │
#        ┌───┴────────┴───┐
#        │ left           │
#        └───┬────────┬───┘
#           eth0     eth0
#          alpha     beta
title: the last node of two keeps serving without its router and its daemon (O1, O2, O5, O6, O7)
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
    fault: power-off beta
    expect: { within: 3s, throughout: true, holder: { web: alpha } }
  - at: 8s
    fault: client-off router
    expect: { within: 4s, throughout: true, holder: { web: alpha } }
  - at: 12s
    fault: freeze-for alpha 3s
    expect: { within: 5s, throughout: true, holder: { web: alpha } }
  - at: 17s
    fault: kill alpha
    expect: { within: 35s, throughout: true, holder: { web: alpha } }
  - at: 52s
    heal: kill alpha
    expect: { within: 4s, throughout: true, holder: { web: alpha } }
  - at: 56s
    heal: client-off router
  - at: 58s
    fault: freeze alpha
  - at: 59s
    heal: power-off beta
    expect: { within: 8s, throughout: true, holder: { web: alpha } }
  - at: 67s
    say: beta explains why it waits
    expect: { alarms: { beta: [address-in-use] } }
  - at: 68s
    fault: power-off alpha
    expect: { within: 3s, holder: { web: beta }, noAlarms: { beta: [address-in-use] } }
  - at: 75s
    fault: stop beta
    expect: { within: 3s, dark: [10.77.0.100] }
until: 79s
