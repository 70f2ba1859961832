# The switch answers broadcast ARP requests for every host that it has seen, as in an EVPN fabric. Both nodes lose their
# power, and only beta boots. Its unicast probes show that alpha no longer serves.
#
#          client   router
#        ┌───┴────────┴───┐
#        │ left           │
#        └───┬────────┬───┘
#           eth0     eth0
#          alpha     beta
title: a switch answers the probes for a dead node, and the node that boots serves anyway (O7)
labs: [simulator]
why: only the simulator's switches suppress ARP
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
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
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
before: [suppress-arp left]
steps:
  - at: 0s
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: power-off beta
  - at: 4s
    fault: power-off alpha
  - at: 5s
    heal: power-off beta
    expect: { within: 5s, holder: { web: beta }, answers: [10.77.0.100], noAlarms: { beta: [address-in-use] } }
until: 11s
