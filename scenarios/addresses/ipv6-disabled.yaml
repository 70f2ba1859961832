# A sysctl run disables IPv6 on the active node, whose kernel then refuses the IPv6 virtual IP. beta reports that IPv6 is
# enabled, so the package moves there. When beta dies, alpha still serves the IPv4 address.
#
#      client 10.77.0.254, fd77::254
#               │
#         ┌─────┴─────┐
#         │   left    │
#         └─┬───────┬─┘
#         eth0    eth0
#         alpha   beta
title: IPv6 is disabled on the active node
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24, 'fd77::254/64'], probes: [10.77.0.100, 'fd77::100'] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: [10.77.0.1/24, 'fd77::1/64'] }
    beta:
      public: { primary: eth0, address: [10.77.0.2/24, 'fd77::2/64'] }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }, { address: 'fd77::100', net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 6s
    fault: disable-ipv6 alpha
    expect:
      within: 4s
      holder: { web: beta }
      answers: [10.77.0.100, 'fd77::100']
  - at: 12s
    fault: power-off beta
    expect:
      within: 4s
      answers: [10.77.0.100]
until: 17s
