# The virtual IP follows the PostgreSQL primary that Patroni elects. baton neither starts nor promotes PostgreSQL.
# Patroni's etcd also serves as baton's arbiter. See docs/recipes/patroni.md.
cluster: db
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
quorum:
  arbiter:
    etcd: { endpoints: ['http://10.77.0.9:2379'] }
packages:
  primary:
    nodes: [alpha, beta]
    checks:
      - { http: 'http://127.0.0.1:8008/primary', leader: true, every: 250ms, timeout: 5s, fall: 2, rise: 1 }
    resources:
      - { address: 10.77.0.110, net: public }
