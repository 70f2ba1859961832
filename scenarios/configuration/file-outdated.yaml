# beta misses a change that adds a virtual IP, and returns after alpha has lost power. The arbiter tells it of the
# revision, but does not have the file.
#
#          client    etcd
#            │        │
#        ┌───┴────────┴───┐
#        │ left           │
#        └───┬────────┬───┘
#          alpha     beta
title: a node serves with its older file under an alarm, until the revision returns (F15)
labs: [simulator]
why: the daemon's tests let a real daemon return with an older file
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
    etcd: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: etcd
cluster:
  quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  packages:
    web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] }
files:
  more:
    packages:
      web:
        nodes: [alpha, beta]
        resources: [{ address: 10.77.0.100, net: public }, { address: 10.77.0.101, net: public }]
steps:
  - at: 0s
    expect: { within: 4s, holder: { web: alpha } }
  - at: 4s
    fault: power-off beta
  - at: 6s
    do: 'alpha: apply more'
    expect: { within: 4s, revision: { alpha: 2 settled } }
  - at: 10s
    fault: power-off alpha
  - at: 10s
    heal: power-off beta
    expect:
      within: 20s
      holder: { web: beta }
      revision: { beta: 1 outdated }
      alarms: { beta: [file-outdated] }
  - at: 30s
    heal: power-off alpha
    expect:
      within: 10s
      holder: { web: beta }
      revision: { alpha: 2 settled, beta: 2 settled }
      noAlarms: { alpha: [], beta: [] }
until: 40s
