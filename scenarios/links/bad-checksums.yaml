# The primary NIC of alpha sends TCP and UDP with wrong checksums, while pings and polls pass. The heartbeats and the
# clients' handshakes both fail, so baton tries the standby, which carries them.
#
#      client, router ── left ─┬─ alpha eth0, eth1
#                              └─ beta eth0, eth1
title: an interface writes wrong checksums, and the addresses move to the standby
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
      ports: [80]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 7s
      holder: { web: alpha }
  - at: 8s
    fault: bad-checksums alpha.eth0
    expect:
      within: 15s
      carried: { 10.77.0.1: alpha.eth1 }
      health: { alpha.eth0: up impaired, alpha.eth1: up }
      alarms: { alpha: [link-impaired] }
until: 23s
