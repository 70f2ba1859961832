# Two nodes in different subnets. BIRD or FRR on each node advertises the virtual IPs while the node has them.
# See docs/configuring/routed-networks.md.
cluster: shop
key: /etc/baton/cluster.key
quorum: { arbiter: { etcd: { endpoints: ['http://10.0.3.2:2379'] } } }

nets:
  public: { routed: true, heartbeat: public }

nodes:
  alpha:
    public: { primary: eth0, address: [10.0.1.2/24, 'fd00:1::2/64'], targets: [10.0.1.1] }
  beta:
    public: { primary: eth0, address: [10.0.2.2/24, 'fd00:2::2/64'], targets: [10.0.2.1] }

packages:
  web:
    nodes: [alpha, beta]
    # A node can serve clients only while it has a BGP session for each address family. With FRR, use these tests instead:
    # vtysh -c "show bgp ipv4 unicast summary json" | grep -qw Established
    # vtysh -c "show bgp ipv6 unicast summary json" | grep -qw Established
    checks:
      - command: [/bin/sh, -c, '/usr/sbin/birdc show protocols uplink4 | grep -qw Established']
      - command: [/bin/sh, -c, '/usr/sbin/birdc show protocols uplink6 | grep -qw Established']
    resources:
      - { address: 192.0.2.100, net: public }
      - { address: '2001:db8::100', net: public }
