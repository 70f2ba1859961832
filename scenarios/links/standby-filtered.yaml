# The standby ports drop ARP and IP packets, so only poll frames pass them. alpha loses its primary cable, and its last
# report from that interface must not keep beta from taking over.
#
#       client   router
#        ┌─┴────────┴─┐  trunk   ┌──────────┐
#        │    left    ├──────────┤  right   │
#        └─┬────────┬─┘          └─┬──────┬─┘
#        eth0     eth0           eth1   eth1
#        alpha    beta           alpha  beta
title: the active node falls back to a standby port that filters addresses, and its peer takes over (O12)
labs: [simulator]
why: only the simulator's switch ports filter addresses
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  onTargetLoss: keep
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
before: [filter-addresses alpha.eth1, filter-addresses beta.eth1]
steps:
  - at: 0s
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: cut alpha.eth0
    expect: { within: 3s, holder: { web: beta }, answers: [10.77.0.100] }
until: 8s
