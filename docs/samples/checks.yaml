# HAProxy runs on both alpha and beta, and health checks keep the virtual IP on a node where it works.
# The third node, gamma, only provides a quorum. See docs/configuring/health-checks.md.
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
    checks:
      - process: haproxy
      - { http: 'http://127.0.0.1:8404/health', timeout: 500ms }
      - { noFile: /etc/baton/maintenance, every: 500ms, fall: 1 }
    resources:
      - { address: 10.77.0.100, net: public }
