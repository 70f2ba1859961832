/** The configuration of a host on which `baton doctor` finds no problems. Tests add the problem that they need. */

import type { HostFacts } from '../../src/cli/doctor/host-facts.js';
import { parseCluster } from '../../src/config/parse.js';
import type { HostNic } from '../../src/host/host.js';

export const doctorCluster = parseCluster(`cluster: shop
key: /k
nets: { public: { targets: [10.77.0.254] } }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } } }
`);

export const healthyNic = (name: string, ifindex: number): HostNic => ({
  nic: name,
  ifindex,
  mac: '02:00:00:00:00:01',
  mtu: 1500,
  linkType: 'ether',
  admin: true,
  carrier: true,
  addresses: [],
});

export const healthyEvidence: HostFacts = {
  cluster: doctorCluster,
  self: doctorCluster.nodes[0]!,
  host: [healthyNic('eth0', 2), healthyNic('eth1', 3)],
  confinement: 'none',
  missingTools: [],
  processes: [{ pid: 1, name: 'init', args: [] }],
  settings: [{ nic: 'eth0', role: 'primary', name: 'ipv4/conf/{nic}/arp_ignore', value: '1' }],
  managed: [],
  interfaces: [],
  naming: [],
  networkFiles: [],
  savedGates: [],
  firewall: [],
  closedGate: [],
  vrrpPid: null,
  claimedAtBoot: [],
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
