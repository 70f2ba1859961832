# No announcement changes the entry, so clients are cut off when alpha stops relaying. The command fails, and succeeds
# once the entry is gone.
#
#      router ── left ─┬─ alpha
#                      ├─ beta
#                      └─ gamma (only a voter)
title: the router has a static neighbor entry, so a planned move is undone
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
    gamma: { eth0: left }
  clients:
    router: { switch: left, addresses: [10.77.0.254/24], probes: [10.77.0.100], stuck: true }
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha:
      public: { primary: eth0, address: 10.77.0.1/24 }
    beta:
      public: { primary: eth0, address: 10.77.0.2/24 }
    gamma:
      public: { primary: eth0, address: 10.77.0.3/24 }
  packages:
    web:
      nodes: [alpha, beta]
      resources: [{ address: 10.77.0.100, net: public }]
steps:
  - at: 0s
    expect:
      within: 5s
      holder: { web: alpha }
      answers: [10.77.0.100]
  - at: 8s
    fault: static-neighbor router 10.77.0.100
  - at: 9s
    do: 'alpha: package move web --to beta'
    exit: 1
    expect:
      within: 3s
      holder: { web: alpha }
      answers: [10.77.0.100]
      noAlarms: { alpha: [unreachable], beta: [unreachable] }
  - at: 22s
    heal: static-neighbor router 10.77.0.100
  - at: 22s
    do: 'alpha: package reset-failed web'
  - at: 24s
    do: 'alpha: package move web --to beta'
    expect:
      within: 2s
      holder: { web: beta }
      answers: [10.77.0.100]
      noAlarms: { alpha: [unreachable], beta: [unreachable] }
until: 30s
always:
  outage: { 10.77.0.100: 7s }
