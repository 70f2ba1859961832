# A file that says `fence: gate` is replaced by one that does not. The gate of the former run would stay shut for ever, and keep the
# service dark, for nobody renews its lease any more.
#
#            client 10.77.0.254
#              │
#        ┌─────┴────┐
#        │   left   │
#        └─┬────────┘
#        alpha.eth0
title: a server is restarted with a cluster file that has no gate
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
