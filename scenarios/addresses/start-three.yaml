# A standby probes for a package's address until it hears that the package has started. The new active node answers
# those probes before its next heartbeat arrives, which must not look like other software. Another host serves only a
# neighboring address.
#
#              client    other
#                 │        │
#        ┌────────┴────────┴──────┐
#        │          left          │
#        └───┬───────┬───────┬────┘
#           eth0    eth0    eth0
#          alpha    beta   gamma
title: three nodes start, and no standby mistakes the active node for other software
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
    other: { switch: left, addresses: [10.77.0.66/24] }
cluster:
  timing: calm
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
  packages:
    web:
      nodes: [alpha, beta, gamma]
      resources: [{ address: 10.77.0.100, net: public }]
before: [claim-silently other 10.77.0.101]
steps:
  - at: 0s
    expect:
      within: 15s
      throughout: true
      noAlarms: { alpha: [address-in-use], beta: [address-in-use], gamma: [address-in-use] }
  - at: 15s
    expect:
      within: 1s
      holder: { web: alpha }
until: 16s
