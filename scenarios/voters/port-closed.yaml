# Poll frames are below IP and pass the firewall, so each node sees that the other is alive but gets no heartbeats from
# it. With `quorum: none`, both would otherwise serve. Instead, only the current coordinator serves, or else the first
# node in the configuration, and both raise an alarm about the blocked heartbeats.
#
#         client
#           │
#        ┌──┴───────┐
#        │   left   │
#        └─┬──────┬─┘
#        eth0   eth0
#        alpha  beta
title: firewalls block the heartbeats between two nodes that have no arbiter
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24]
      probes: [10.77.0.100]
cluster:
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
      nodes: [beta, alpha]
      resources: [{ address: 10.77.0.100, net: public }]
before: [close-port alpha, close-port beta]
steps:
  - at: 0s
    expect:
      within: 6s
      holder: { web: alpha }
      alarms: { alpha: [heartbeats-blocked], beta: [heartbeats-blocked] }
  - at: 8s
    heal: close-port alpha
  - at: 8s
    heal: close-port beta
    expect:
      within: 4s
      coordinator: alpha
      noAlarms: { alpha: [], beta: [] }
  - at: 13s
    do: 'alpha: package move web --to beta'
    expect:
      within: 3s
      holder: { web: beta }
  - at: 17s
    fault: close-port beta
  - at: 17s
    fault: close-port alpha
    expect:
      within: 6s
      alarms: { alpha: [heartbeats-blocked], beta: [heartbeats-blocked] }
      answers: [10.77.0.100]
until: 25s
always:
  twoHolders: 0s
