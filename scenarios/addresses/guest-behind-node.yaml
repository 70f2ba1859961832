# The guest's only route is through beta, which forwards its traffic with source NAT, as a host does for its containers
# or a gateway for a LAN. While alpha owns the address, its replies must pass beta's closed gate.
#
#        guest ── by beta only
#          │
#        ┌─┴────────┐     ┌──────────┐
#        │   left   │     │  heart   │
#        └─┬──────┬─┘     └─┬──────┬─┘
#        alpha   beta     alpha   beta
title: a guest on a standby node can reach the virtual IP on the active node
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
  clients:
    router: { switch: left, addresses: [10.77.0.254/24] }
    arbiter: { switch: left, addresses: [10.77.0.9/24] }
    guest: { switch: left, addresses: [10.77.0.50/32], gateway: 10.77.0.2, probes: [10.77.0.100] }
  masquerading: [beta]
  arbiter: arbiter
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      private1: { primary: hb0, address: 10.78.0.2/24 }
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: alpha } } }
  - { at: 5s, expect: { within: 1s, throughout: true, answers: [10.77.0.100] } }
  - {
      at: 6s,
      do: 'alpha: package move web --to beta',
      expect: { within: 3s, holder: { web: beta }, answers: [10.77.0.100] },
    }
  - {
      at: 9s,
      do: 'alpha: package move web --to alpha',
      expect: { within: 3s, holder: { web: alpha }, answers: [10.77.0.100] },
    }
  - { at: 12s, expect: { within: 1s, throughout: true, answers: [10.77.0.100] } }
until: 14s
always:
  outage:
    10.77.0.100: { simulator: 500ms, kernel: 2s }
