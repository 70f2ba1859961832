# Both firewalls block heartbeats, and the coordinator's fence agent fails. The other node looks offline, so an
# operator declares it powered off. The command is refused because that node's poll frames still arrive.
#
#         client
#           │
#        ┌──┴───────┐
#        │   left   │
#        └─┬──────┬─┘
#        eth0   eth0
#        alpha  beta
title: an operator wrongly declares a node powered off when its firewall only blocks heartbeats
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  fences: { ports: { shuts: ports } }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
  fenceAgents:
    - { command: [/lab/ports], timeout: 2s }
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
  quorum: none
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
  - at: 5s
    fault: fence-fail ports
  - at: 5s
    fault: close-port beta
  - at: 5s
    fault: close-port alpha
    expect:
      within: 6s
      alarms: { alpha: [heartbeats-blocked] }
  - at: 9s
    do: 'alpha: node fenced beta'
    exit: 1
  - at: 10s
    expect:
      within: 2s
      throughout: true
      holder: { web: alpha }
until: 13s
always:
  twoHolders: 0s
