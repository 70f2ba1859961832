# This cluster has four single points of failure, which `baton audit --config docs/samples/single-points.yaml` reports:
# - The public network uses only one switch.
# - Each node has only one public interface, and that network has no ping target.
# - There is only one private network.
# - There is no arbiter.
# Not tested: real servers. This file has run only in the simulator.
cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public }
  private1: { heartbeat: private }
nodes:
  alpha:
    public: { primary: eth0, address: 10.77.0.1/24 }
    private1: { primary: hb0, address: 10.78.0.1/24 }
  beta:
    public: { primary: eth0, address: 10.77.0.2/24 }
    private1: { primary: hb0, address: 10.78.0.2/24 }
quorum: none
switches:
  lan: [alpha.eth0, beta.eth0]
  heart: [alpha.hb0, beta.hb0]
packages:
  web:
    nodes: [alpha, beta]
    resources:
      - { address: 10.77.0.100, net: public }
