# This file is the equivalent of a Pacemaker setup with a resource group, constraints and a clone.
# See docs/deploying/pacemaker.md.
# Not tested: PHP-FPM, nginx, the stats service and the name server. This file has run only in the simulator.
cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
  gamma: { public: { primary: eth0, standby: [eth1], address: 10.77.0.3/24 } }
packages:
  # A package replaces a resource group.
  web:
    nodes: [alpha, beta, gamma]
    exclusive: false
    resources:
      - { address: 10.77.0.100, net: public }
      - systemd: { unit: php-fpm.service, restarts: 2 }
      - systemd: nginx.service
  # dependsOn replaces colocation and order constraints: stats runs on the same node as web, and starts after web.
  stats:
    nodes: [alpha, beta, gamma]
    dependsOn: web
    exclusive: false
    resources:
      - systemd: stats.service
  # A health check replaces a clone: systemd runs the name server on every node, and baton moves only its virtual IP.
  # excludes keeps this virtual IP off the node that runs web.
  dns:
    nodes: [gamma, beta, alpha]
    excludes: web
    checks:
      - tcp: 53
    resources:
      - { address: 10.77.0.53, net: public }
