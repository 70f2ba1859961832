# A container on alpha has a copy of the host's mounts, so the file system stays mounted after the unmount has succeeded. baton checks
# the block device, and keeps the package from beta until the container has exited.
#
#      client ── switch ── alpha, beta, gamma
title: an exclusive package waits until a container has released its file system
labs: [simulator]
why: containers exist in the simulator only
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
      nodes: [alpha, beta]
      exclusive: true
      resources:
        - ocf: { agent: 'ocf:heartbeat:Filesystem', parameters: { device: /dev/db, directory: /srv }, timeout: 1s }
        - { address: 10.77.0.100, net: public }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 5s
    fault: program-mount-held alpha web
  - at: 6s
    do: 'alpha: node halt alpha'
    exit: 1
  - at: 8s
    expect: { within: 4s, throughout: true, holder: { web: null }, programs: { beta.web: 0 } }
  - at: 12s
    heal: program-mount-held alpha web
    expect: { within: 5s, holder: { web: beta } }
until: 18s
always:
  outage: {}
