# A previous cluster manager left the virtual IP in the network configuration, ahead of the node's own address.
# Deleting the first address would make the kernel delete the second one too.
#
#              client
#                │
#        ┌───────┴────────┐
#        │      left      │
#        └───────┬────────┘
#               eth0
#               alpha
title: the virtual IP is listed before the node's own address in the host's network configuration
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.1, 10.77.0.100]
cluster:
  nets:
    public: { targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0 }
  packages:
    web:
      nodes: [alpha]
      resources: [{ address: 10.77.0.100, net: public }]
before: [add-address alpha.eth0 10.77.0.100/24, add-address alpha.eth0 10.77.0.1/24]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.1]
  - at: 5s
    expect:
      within: 1s
      answers: [10.77.0.1, 10.77.0.100]
until: 6s
