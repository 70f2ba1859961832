# A socket unit starts the database of an exclusive package on a standby. The next probe finds it, and baton stops it.
# Then the shared disk is mounted there outside baton. baton does not unmount it, but raises an alarm and starts the
# package nowhere until the mount is gone.
#
#      client ── switch ── alpha, beta, gamma
title: a systemd unit and a mount of an exclusive package are started on a standby node outside baton
labs: [simulator]
why: programs that are started outside baton exist in the simulator only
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
        - ocf: { agent: 'ocf:heartbeat:Filesystem', parameters: { directory: /srv }, timeout: 1s }
        - { address: 10.77.0.100, net: public }
        - systemd: { unit: db.service, timeout: 1s }
steps:
  - at: 0s
    expect: { within: 5s, holder: { web: alpha } }
  - at: 5s
    fault: program-stray beta web 2
    expect: { within: 10s, holder: { web: alpha }, programs: { alpha.web: 2, beta.web: 0 } }
  - at: 15s
    fault: program-stray beta web 1
    expect: { within: 10s, holder: { web: alpha }, alarms: { beta: [stale-storage] } }
  - at: 25s
    fault: stop alpha
  - at: 27s
    expect: { within: 3s, throughout: true, holder: { web: null }, programs: { beta.web: 1, gamma.web: 0 } }
  - at: 30s
    heal: program-stray beta web 1
    expect: { within: 3s, holder: { web: beta } }
until: 34s
always:
  outage: {}
