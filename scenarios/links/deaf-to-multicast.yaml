# The primary NIC of alpha no longer receives multicast, so new IPv6 clients could not find it. It still answers pings.
# The standby receives the polls that the primary misses, which shows that the primary is at fault.
#
#      client, router ── left ─┬─ alpha eth0, eth1
#                              └─ beta eth0, eth1
title: an interface stops receiving multicast, and the addresses move to the standby
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left, eth1: left }
    beta: { eth0: left, eth1: left }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 7s
      holder: { web: alpha }
  - at: 8s
    fault: drop-multicast in alpha.eth0
    expect:
      within: 12s
      carried: { 10.77.0.100: alpha.eth1 }
      health: { alpha.eth0: up impaired, alpha.eth1: up, beta.eth0: up, beta.eth1: up }
      alarms: { alpha: [link-impaired] }
  - at: 21s
    heal: drop-multicast in alpha.eth0
    expect:
      within: 4s
      health: { alpha.eth0: up }
      noAlarms: { alpha: [link-impaired] }
until: 25s
