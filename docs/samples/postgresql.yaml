# This cluster runs PostgreSQL, with its data on a shared disk. See docs/recipes/postgresql.md.
# Not tested: the IPMI fence agent, for which the tests have a power switch.
cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
  gamma: { public: { primary: eth0, standby: [eth1], address: 10.77.0.3/24 } }
fenceAgents:
  - agent: fence_ipmilan
    parameters: { ip: 'bmc-{node}.example.net', username: baton, password_script: /etc/baton/ipmi-password }
    action: reboot
    cuts: power
packages:
  db:
    nodes: [alpha, beta]
    exclusive: true
    forceHalt: true
    resources:
      # Activate the volume group. LVM needs a system ID on each node.
      - ocf:
          agent: ocf:heartbeat:LVM-activate
          parameters: { vgname: db, vg_access_mode: system_id }
          timeout: 90s
      # Check the file system, which replays its journal, and mount it.
      - ocf:
          agent: ocf:heartbeat:Filesystem
          parameters: { device: /dev/db/data, directory: /srv/db, fstype: ext4, run_fsck: force }
          depths: { 10: 1m }
          timeout: 5m
      - { address: 10.77.0.100, net: public }
      - ocf:
          agent: ocf:heartbeat:pgsql
          parameters: { pgctl: /usr/lib/postgresql/15/bin/pg_ctl, pgdata: /srv/db/main }
          timeout: 2m
          restarts: 1
