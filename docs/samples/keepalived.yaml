# This file is the equivalent of a keepalived setup with track scripts, a notify script and a sync group.
# See docs/deploying/migrating.md.
cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
  gamma: { public: { primary: eth0, standby: [eth1], address: 10.77.0.3/24 } }
packages:
  web:
    nodes: [alpha, beta]
    failback: automatic
    checks:
      # This check replaces track_script.
      - { command: /etc/keepalived/check-web.sh, every: 2s, fall: 2, rise: 2 }
      # This check replaces track_process.
      - process: haproxy
    exclusive: false
    resources:
      # Addresses in one package move together, as in a vrrp_sync_group.
      - { address: 10.77.0.100, net: public }
      - { address: 10.77.0.101, net: public }
      # These commands replace notify_master and notify_backup.
      - deferred: true
        exec:
          start: [/etc/keepalived/notify.sh, INSTANCE, web, MASTER]
          stop: [/etc/keepalived/notify.sh, INSTANCE, web, BACKUP]
