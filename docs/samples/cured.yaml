# This is the cluster from single-points.yaml with its problems fixed. It adds standby interfaces on a second switch,
# a ping target, a second private network and an arbiter.
# `baton audit --config docs/samples/cured.yaml` finds no single point of failure.
# Not tested: real servers and a real etcd. This file has run only in the simulator.
cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
  private1: { heartbeat: private }
  private2: { heartbeat: private }
nodes:
  alpha:
    public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }
    private1: { primary: hb0, address: 10.78.0.1/24 }
    private2: { primary: hb1, address: 10.79.0.1/24 }
  beta:
    public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }
    private1: { primary: hb0, address: 10.78.0.2/24 }
    private2: { primary: hb1, address: 10.79.0.2/24 }
quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
switches:
  left: [alpha.eth0, beta.eth0]
  right: [alpha.eth1, beta.eth1]
  heart1: [alpha.hb0, beta.hb0]
  heart2: [alpha.hb1, beta.hb1]
packages:
  web:
    nodes: [alpha, beta]
    resources:
      - { address: 10.77.0.100, net: public }
