# A group, constraints and a clone of Pacemaker (docs/coming-from.md).
cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
  gamma: { public: { primary: eth0, standby: [eth1], address: 10.77.0.3/24 } }
packages:
  # A group.
  web:
    nodes: [alpha, beta, gamma]
    exclusive: false
    resources:
      - { address: 10.77.0.100, net: public }
      - systemd: { unit: php-fpm.service, every: 5s, restarts: 2 }
      - systemd: nginx.service
  # Colocation and order: with web, and after it.
  stats:
    nodes: [alpha, beta, gamma]
    dependsOn: web
    exclusive: false
    resources:
      - systemd: stats.service
  # A clone: systemd runs the name server on every node. Its address is never with web.
  dns:
    nodes: [gamma, beta, alpha]
    excludes: web
    checks:
      - tcp: 53
    resources:
      - { address: 10.77.0.53, net: public }
