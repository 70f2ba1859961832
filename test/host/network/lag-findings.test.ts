import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { checkHostInterfaces } from '../../../src/host/host-findings.js';
import { parseHostNics } from '../../../src/host/host.js';

type IpJson = Record<string, unknown>;

const inet = { family: 'inet', local: '10.77.0.1', prefixlen: 24, scope: 'global', valid_life_time: 4294967295 };
const nic = (ifindex: number, ifname: string, more: IpJson = {}): IpJson => ({
  ifindex,
  ifname,
  flags: ['UP', 'LOWER_UP'],
  mtu: 1500,
  link_type: 'ether',
  address: `02:00:00:00:00:0${ifindex}`,
  ...more,
});
const bond = (data: IpJson, more: IpJson = {}): IpJson =>
  nic(4, 'bond0', { linkinfo: { info_kind: 'bond', info_data: { mode: 'active-backup', ...data } }, ...more });
const port = (ifindex: number, of = 'bond0'): IpJson =>
  nic(ifindex, `eth${ifindex}`, { master: of, linkinfo: { info_slave_kind: of.replace(/\d/, '') } });
const vlan = (ifindex: number, on: string, id: number): IpJson =>
  nic(ifindex, `${on}.${id}`, { link: on, linkinfo: { info_kind: 'vlan', info_data: { id } } });
const STANDBY = nic(9, 'eth9');
const MII_MONITORED = { miimon: 100, arp_interval: 0, downdelay: 0 };

function check(host: IpJson[], primary = 'bond0', standby = 'eth9', switches = ''): string[] {
  const cluster = parseCluster(`cluster: shop
key: /k
nets: { public: { targets: [10.77.0.254] } }
nodes: { alpha: { public: { primary: ${primary}, standby: [${standby}], address: 10.77.0.1/24 } } }
${switches}
`);
  return checkHostInterfaces(cluster, cluster.nodes[0]!, parseHostNics(host)).map(
    ({ severity, what, text }) => `${severity} ${what}: ${text}`,
  );
}

test.each<[string, IpJson[], string[]]>([
  ['a correctly configured bond', [bond(MII_MONITORED, { addr_info: [inet] }), port(1), port(2), STANDBY], []],
  ['a bond that watches its ports by ARP', [bond({ miimon: 0, arp_interval: 200 }), port(1), port(2), STANDBY], []],
  [
    'a bond without link monitoring',
    [bond({ miimon: 0, arp_interval: 0 }), port(1), port(2), STANDBY],
    [
      'error bond-blind: the bond bond0 has link monitoring disabled (miimon 0), so it does not detect an unplugged cable',
    ],
  ],
  [
    'a bond with a long downdelay',
    [bond({ miimon: 100, downdelay: 2000 }), port(1), port(2), STANDBY],
    ['warning bond-slow: the bond bond0 takes 2100 ms to detect an unplugged cable (miimon 100, downdelay 2000)'],
  ],
  ['a bond without ports', [bond(MII_MONITORED), STANDBY], ['error lag-ports: the bond bond0 has no ports']],
  [
    'a bond of one port',
    [bond(MII_MONITORED), port(1), STANDBY],
    ['warning lag-ports: the bond bond0 has only one port (eth1), so it provides no redundancy'],
  ],
])('the host check reports a bond only if it is misconfigured or degraded (case: %s)', (_name, host, found) => {
  expect(check(host)).toEqual(found);
});

test('a bond port is rejected as a standby interface', () => {
  const host = [bond(MII_MONITORED), port(1), port(2)];
  expect(check(host, 'bond0', 'eth1')).toEqual(['error port: eth1 is a port of the bond bond0']);
});

test('for VLANs on a bond, the check reports faults of the bond and rejects a standby on the same parent', () => {
  const host = [bond({ miimon: 0 }), port(1), port(2), vlan(5, 'bond0', 7), vlan(6, 'bond0', 8)];
  expect(check(host, 'bond0.7', 'bond0.8')).toEqual([
    'error bond-blind: the bond bond0 has link monitoring disabled (miimon 0), so it does not detect an unplugged cable',
    'error same-card: bond0.7 and bond0.8 both depend on bond0, so they would fail together',
  ]);
});

test('the host check warns if the configuration puts a bond and its standby NIC on the same switch', () => {
  const host = [bond(MII_MONITORED), port(1), port(2), STANDBY];
  const [finding] = check(host, 'bond0', 'eth9', 'switches: { left: [alpha.bond0, alpha.eth9] }');
  expect(finding).toMatch(/^warning one-switch: all ports of bond0 and .* are connected to switch left/);
  expect(check(host, 'bond0', 'eth9', 'switches: { left: [alpha.bond0], right: [alpha.eth9] }')).toEqual([]);
});
