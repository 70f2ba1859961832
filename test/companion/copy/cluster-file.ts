/** Returns a two-node configuration file whose package has the given copy jobs. */
export const configWithCopyJobs = (jobs: string): string => `cluster: shop
key: /etc/baton/cluster.key
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.9:2379'] } } }
packages:
  web:
    nodes: [alpha, beta]
    exclusive: true
    copy: [${jobs}]
    resources: [{ address: 10.77.0.100, net: public }, { systemd: shared.mount, mountPoint: /mnt/shared }]
`;
