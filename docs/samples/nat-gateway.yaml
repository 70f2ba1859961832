# A pair of NAT gateways whose connections survive a failover. The folder nat-gateway contains the firewall rules, the
# configuration of conntrackd, and the script. docs/recipes/nat-gateway.md adds IPv6, and needs no arbiter.
cluster: gateway
key: /etc/baton/cluster.key
nets:
  lan: { heartbeat: public, targets: [10.77.0.254] }
  wan: { targets: [203.0.113.254] }
  sync: { heartbeat: private }
nodes:
  alpha:
    lan: { primary: eth0, address: 10.77.0.1/24 }
    wan: { primary: eth1, address: 203.0.113.1/24 }
    sync: { primary: eth2, address: 10.78.0.1/24 }
  beta:
    lan: { primary: eth0, address: 10.77.0.2/24 }
    wan: { primary: eth1, address: 203.0.113.2/24 }
    sync: { primary: eth2, address: 10.78.0.2/24 }
quorum:
  arbiter:
    etcd: { endpoints: ['http://10.77.0.9:2379'] }
packages:
  gateway:
    nodes: [alpha, beta]
    exclusive: false
    resources:
      # The hosts of the LAN use this address as their default gateway.
      - { address: 10.77.0.100, net: lan }
      # The firewall translates their connections to this address.
      - { address: 203.0.113.100, net: wan }
      - script: /usr/local/sbin/conntrackd-role
