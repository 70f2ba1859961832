# This file is the equivalent of a Serviceguard package with a control script and a service.
# See docs/reference/equivalents.md.
# Not tested: nginx and the two scripts, which stand for your own. This file has run only in the simulator.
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
    exclusive: false
    resources:
      - { address: 10.77.0.100, net: public }
      - script: { path: /etc/baton/web.cntl, timeout: 2m }
      - service: { command: [/usr/sbin/nginx, -g, 'daemon off;'], restarts: 1 }
      - { script: /etc/baton/warm-cache, deferred: true }
