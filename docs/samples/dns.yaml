# dnsmasq or Unbound runs on both nodes, and the virtual IPs stay on a node whose server answers. See docs/recipes/dns.md.
cluster: dns
key: /etc/baton/cluster.key
log: { format: text }
quorum: none
onTargetLoss: keep # the last server keeps serving while the router is away
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, address: [10.77.0.1/24, 'fd77::1/64'] } }
  beta: { public: { primary: eth0, address: [10.77.0.2/24, 'fd77::2/64'] } }
packages:
  dns:
    nodes: [alpha, beta]
    ports: [53/udp, 53/tcp]
    # The name is in the server's own data, so a failed upstream server does not fail the check.
    checks:
      - dns: dns.home.arpa
    # In a planned move, the old node still answers the queries for which it is waiting on an upstream server.
    drain: 10s
    resources:
      - { address: 10.77.0.100, net: public }
      - { address: 'fd77::100', net: public }
