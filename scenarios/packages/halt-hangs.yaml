# The address stays up while the program behind it stops, so that clients can finish. Here the stop script hangs, and
# the active node is cut off from the other nodes. It stops answering for the address when its lease expires, long
# before the script is killed.
#
#      client ── switch ── alpha, beta, gamma
title: the active node is cut off from the cluster, and its stop script hangs
topology:
  switches: [switch]
  nodes: { alpha: { eth0: switch }, beta: { eth0: switch }, gamma: { eth0: switch } }
  clients:
    client: { switch: switch, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
cluster:
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
  packages:
    web:
      nodes: [alpha, beta, gamma]
      exclusive: false
      resources:
        - { address: 10.77.0.100, net: public }
        - script: { path: /lab/program, timeout: 6s }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha }, programs: { alpha.web: 1, beta.web: 0 } }
  - at: 4s
    fault: program-hang alpha web halt
  - at: 5s
    ask: 'beta: package move web --to beta'
  - at: 7s
    fault: split alpha|beta,gamma
    expect: { within: 3s, holder: { web: beta }, programs: { alpha.web: 1, beta.web: 1 } }
  - at: 11s
    expect: { within: 3s, holder: { web: beta }, programs: { alpha.web: 0, beta.web: 1 } }
until: 14s
always:
  outage:
    10.77.0.100: 1s
