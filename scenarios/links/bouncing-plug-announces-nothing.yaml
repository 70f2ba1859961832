# A plug bounces. Announcing at each return of the carrier would exceed the 15 ARP packets a second at which a switch
# with ARP inspection disables the port.
#
#      client ─┬─ left ─┬─ alpha
#      router ─┘        └─ beta
title: a bouncing plug causes no flood of announcements
labs: [simulator]
why: the steps are timed against the node timeout, which needs an exact clock
topology:
  switches: [left]
  nodes: { alpha: { eth0: left }, beta: { eth0: left } }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
    router: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }, { address: 10.77.0.101, net: public }]
steps:
  - { at: 0s, expect: { within: 10s, holder: { web: alpha } } }
  - {
      at: 12s,
      fault: flap alpha.eth0 100ms 100ms 6,
      expect: { within: 3s, throughout: true, events: { alpha announced: 0 } },
    }
until: 16s
