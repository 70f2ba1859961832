# This is the scenario behind `baton demo`. A cable, a heartbeat link, a daemon and a server fail in turn, and a client
# measures each outage. Then a planned move drains the client's connections, and a cable begins to lose frames.
# Every server has two interfaces on the public network and one on a private heartbeat network.
# gamma runs no package, but provides the third vote, so the cluster needs no arbiter.
#
#            client
#               │
#        ┌──────┴────────┐ trunk ┌───────────────┐   ┌───────────────┐
#        │     left      ├───────┤     right     │   │     heart     │
#        └─┬─────┬─────┬─┘       └─┬─────┬─────┬─┘   └─┬─────┬─────┬─┘
#        eth0  eth0  eth0        eth1  eth1  eth1     hb0   hb0   hb0
#        alpha beta  gamma       alpha beta  gamma   alpha beta  gamma
title: What baton demo shows
topology:
  switches: [left, right, heart]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right, hb0: heart }
    beta: { eth0: left, eth1: right, hb0: heart }
    gamma: { eth0: left, eth1: right, hb0: heart }
  clients:
    client:
      switch: left
      addresses: [10.77.0.254/24, 'fd77::254/64']
      probes: [10.77.0.100, 'fd77::100', 10.77.0.101]
      tcp: [10.77.0.1]
      sessions: [{ to: 10.77.0.101, count: 5, every: 100ms, lasts: 2s }]
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms }
    private1: { heartbeat: private }
  nodes:
    alpha:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
      private1: { primary: hb0, address: 10.78.0.1/24 }
    beta:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
      private1: { primary: hb0, address: 10.78.0.2/24 }
    gamma:
      public: { primary: eth0, standby: [eth1], address: [10.77.0.3/24, 'fd77::3/64'] }
      private1: { primary: hb0, address: 10.78.0.3/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources:
        - { address: 10.77.0.100, net: public }
        - { address: 'fd77::100', net: public }
    mail:
      nodes: [beta, alpha]
      drain: 10s
      resources: [{ address: 10.77.0.101, net: public }]
steps:
  - at: 0s
    say: The cluster starts.
    expect:
      within: 5s
      holder: { web: alpha, mail: beta }
  - at: 4s
    say: alpha's primary network cable is pulled.
    fault: cut alpha.eth0
    expect:
      within: 2s
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.100: alpha.eth1, 'fd77::100': alpha.eth1 }
      answers: [10.77.0.100, 'fd77::100']
      holder: { web: alpha }
  - at: 6500ms
    say: The cable is plugged back in.
    heal: cut alpha.eth0
    expect:
      within: 3s
      carried: { 10.77.0.1: alpha.eth0, 10.77.0.100: alpha.eth0, 'fd77::100': alpha.eth0 }
      answers: [10.77.0.100, 'fd77::100']
  - at: 9500ms
    say: alpha's private heartbeat link is cut.
    fault: cut alpha.hb0
    expect:
      within: 3s
      paths: { alpha.beta.private1: down, alpha.beta.public: up rerouted }
      peers: { alpha.beta: alive, beta.alpha: alive }
      holder: { web: alpha, mail: beta }
  - at: 12500ms
    say: The heartbeat link is repaired.
    heal: cut alpha.hb0
    expect:
      within: 4s
      paths: { alpha.beta.private1: up, alpha.beta.public: up }
  - at: 16500ms
    say: The baton daemon on alpha hangs.
    fault: freeze alpha
    expect:
      within: 3s
      holder: { web: beta, mail: beta }
      answers: [10.77.0.100, 'fd77::100', 10.77.0.101]
  - at: 20s
    say: The daemon on alpha resumes.
    heal: freeze alpha
    expect:
      within: 2500ms
      peers: { beta.alpha: alive, alpha.beta: alive }
      holder: { web: beta, mail: beta }
  - at: 23s
    say: Server beta loses power.
    fault: power-off beta
    expect:
      within: 3s
      holder: { web: alpha, mail: alpha }
      answers: [10.77.0.100, 'fd77::100', 10.77.0.101]
  - at: 26500ms
    say: Server beta is powered on again.
    heal: power-off beta
    expect:
      within: 4s
      peers: { alpha.beta: alive, beta.alpha: alive }
      coordinator: any
      holder: { web: alpha, mail: alpha }
  - at: 31s
    say: An operator moves mail back to beta, with a drain.
    do: 'alpha: package move mail --to beta'
    expect:
      within: 3s
      holder: { web: alpha, mail: beta }
      answers: [10.77.0.101]
  - at: 35s
    say: alpha's primary cable begins to lose a fifth of the frames that it sends.
    fault: loss 20% alpha.eth0 out
    expect:
      within: 10s
      carried: { 10.77.0.1: alpha.eth1, 10.77.0.100: alpha.eth1, 'fd77::100': alpha.eth1 }
      health: { alpha.eth0: up lossy }
      holder: { web: alpha, mail: beta }
until: 46s
always:
  outage:
    10.77.0.100: { simulator: 1200ms, kernel: 2500ms }
    'fd77::100': { simulator: 1200ms, kernel: 2500ms }
    10.77.0.101: { simulator: 1200ms, kernel: 2500ms }
