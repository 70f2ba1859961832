# The network has neither a ping target nor a gateway, like the inside of a firewall pair. The nodes also have a heartbeat cable.
# Only its unbroken carrier shows that beta does not share the outages.
#
#      client ── left ─┬─ alpha
#                      └─ beta
title: a link flaps on a network without a ping target or a gateway, and the package leaves it
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
  clients:
    client: { switch: left, addresses: [10.77.0.50/24], probes: [10.77.0.100] }
cluster:
  timing: { nodeTimeout: 3100ms, heartbeat: 400ms, poll: 400ms, carrierPoll: 200ms }
  quorum: none
  onTargetLoss: keep
  nets:
    public: { heartbeat: public }
    private: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
      private: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
      private: { primary: hb0, address: 10.78.0.2/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 8s
    fault: flap alpha.eth0 1s 1s 10
    expect: { within: 14s, holder: { web: beta } }
  - at: 23s
    expect: { within: 4s, throughout: true, holder: { web: beta } }
until: 29s
