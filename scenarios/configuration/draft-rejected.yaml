# Configuration management has left a file on both disks that names an arbiter which does not exist. With that file,
# the nodes would have no quorum. Both reboot in turn, and keep the active configuration.
#
#              client
#                │
#        ┌───────┴────────┐
#        │ left           │
#        └───┬────────┬───┘
#          alpha     beta
title: reboots do not activate a file whose arbiter cannot be reached (F9)
labs: [simulator]
why: the daemon's tests start real daemons with an edited file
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
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  packages:
    web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] }
later:
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
steps:
  - at: 0s
    expect: { within: 3s, holder: { web: alpha } }
  - at: 4s
    fault: draft-file alpha
  - at: 4s
    fault: draft-file beta
  - at: 4s
    fault: power-off beta
  - at: 5s
    heal: power-off beta
    expect: { within: 4s, alarms: { beta: [file-rejected] } }
  - at: 9s
    fault: power-off alpha
  - at: 12s
    heal: power-off alpha
  - at: 19s
    expect:
      within: 1s
      holder: { web: beta }
      alarms: { alpha: [file-rejected], beta: [file-rejected] }
until: 20s
