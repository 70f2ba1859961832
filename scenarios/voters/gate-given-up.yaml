# A configuration with `fence: gate` is replaced by one without it. If the old gate remained, it would stay closed
# forever and block the service, because nothing renews its lease any more.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐
#        │   left   │
#        └─┬────────┘
#        alpha.eth0
title: a node is restarted with a configuration that turns off the nftables gate
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
cluster:
  nets:
    public: { targets: [10.77.0.254], upDelay: 500ms }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
  packages:
    web:
      nodes: [alpha]
      resources: [{ address: 10.77.0.100, net: public }]
later: { fence: none }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha }, gate: { alpha: open } }
  - at: 5s
    fault: new-file alpha
  - at: 5s
    fault: restart alpha
    expect: { within: 5s, answers: [10.77.0.100], gate: { alpha: 'off' } }
  - at: 10s
    expect: { within: 2s, throughout: true, answers: [10.77.0.100] }
until: 13s
