# When the daemon restarts, the keeper (the process supervisor) and its records are gone, but the disk is still
# mounted. The daemon probes before it reports the package as released. It finds the mount and leaves it alone, and no
# other node starts the package.
#
#      client ── switch ── alpha, beta, gamma
title: batond restarts and finds a mounted file system that it has no record of
labs: [simulator]
why: a keeper that is gone while its mounts stay exists in the simulator only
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
      exclusive: true
      resources:
        - ocf: { agent: 'ocf:heartbeat:Filesystem', parameters: { directory: /srv }, every: 500ms, timeout: 1s }
        - { address: 10.77.0.100, net: public }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 5s
    fault: keeper-forget alpha
  - at: 5s
    fault: restart alpha
  - at: 8s
    expect:
      within: 3s
      throughout: true
      holder: { web: null }
      programs: { beta.web: 0, gamma.web: 0 }
      alarms: { alpha: [unclean] }
until: 12s
always:
  outage: {}
