/** What doctor sees on a host where nothing is amiss: tests add what they are about. */
import type { Evidence } from '../../src/cli/doctor/evidence.js';
import { parseCluster } from '../../src/config/parse.js';
import type { HostNic } from '../../src/daemon/host.js';

export const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { targets: [10.77.0.254] } }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } } }
`);

export const nic = (name: string, ifindex: number): HostNic => ({
  nic: name,
  ifindex,
  mac: '02:00:00:00:00:01',
  mtu: 1500,
  linkType: 'ether',
  admin: true,
  carrier: true,
  addresses: [],
});

export const healthy: Evidence = {
  cluster,
  self: cluster.nodes[0]!,
  host: [nic('eth0', 2), nic('eth1', 3)],
  missingTools: [],
  processes: [{ pid: 1, name: 'init', args: [] }],
  settings: [{ nic: 'eth0', role: 'primary', name: 'ipv4/conf/{nic}/arp_ignore', value: '1' }],
  networkd: {},
  networkManager: [],
  interfaces: [],
  naming: [],
  networkFiles: [],
  savedGates: [],
  packetSockets: true,
  nftables: true,
  key: null,
  arbiter: [],
  disks: [],
  line: [],
  fencing: [],
  group: [],
  programs: [],
  privileges: [],
  port: [],
  directories: [],
  signs: {},
  daemon: null,
};
