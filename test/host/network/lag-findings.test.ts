import { expect, test } from 'vitest';
import { diagnoseSteering } from '../../../src/cli/doctor/bonds.js';
import { addNodeToConfig, draftNewConfig } from '../../../src/cli/setup/draft.js';
import { surveyHostNetworks } from '../../../src/cli/setup/survey.js';
import { parseCluster } from '../../../src/config/parse.js';
import { findConfigWarnings } from '../../../src/config/rules/warnings.js';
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

const bridged = (data: IpJson, local = inet.local): IpJson[] => [
  nic(5, 'br0', { linkinfo: { info_kind: 'bridge' }, addr_info: [{ ...inet, local }] }),
  bond(data, { master: 'br0' }),
  port(1),
  port(2),
];
const GUEST = nic(6, 'tap0', { master: 'br0' });
const surveyOf = (host: IpJson[], gateways = [{ nic: 'br0', address: '10.77.0.254' }]) =>
  surveyHostNetworks(parseHostNics(host), [], gateways);

test('the bond under a bridge is checked, but does not keep batond from starting', () => {
  expect(check([...bridged({ miimon: 0 }), STANDBY], 'br0')).toEqual([expect.stringMatching(/^warning bond-blind/)]);
});

test.each([
  { why: 'nothing speaks against it', host: bridged(MII_MONITORED), setting: 'steer', note: /has bondPorts: steer/ },
  { why: 'guests are not announced', host: [...bridged(MII_MONITORED), GUEST], note: /not set.*guests/ },
  { why: 'the kernel steers', host: bridged({ arp_interval: 200 }), note: /not set.*ARP monitor/ },
  { why: 'nothing verifies a trial', host: bridged(MII_MONITORED), gateways: [], note: /not set.*ping target/ },
  { why: 'LACP has no backup', host: bridged({ mode: '802.3ad' }), note: /^$/ },
])('a new file and the doctor agree on steering: $why', ({ host, gateways, setting, note }) => {
  const { text, notes } = draftNewConfig('shop', '/k', 'alpha', surveyOf(host, gateways));
  expect(parseCluster(text).nets[0]!.bondPorts).toBe(setting);
  expect(notes.filter((it) => it.includes('bondPorts')).join()).toMatch(note);
  const cluster = parseCluster(text.replace('steer', 'watch'));
  const found = diagnoseSteering({ cluster, self: cluster.nodes[0]!, host: parseHostNics(host) });
  expect(found.map(({ what }) => what)).toEqual(setting ? ['bond-not-steered'] : []);
});

test('steering is questioned when a host with guests joins, and when the ping target is removed', () => {
  const { text } = draftNewConfig('shop', '/k', 'alpha', surveyOf(bridged(MII_MONITORED)));
  const joined = addNodeToConfig(
    text,
    parseCluster(text),
    'beta',
    surveyOf([...bridged(MII_MONITORED, '10.77.0.2'), GUEST]),
  );
  expect(joined!.notes.join()).toMatch(/has bondPorts: steer, but .*guests/);
  const isWarned = (file: string) =>
    findConfigWarnings(parseCluster(file)).some(({ path }) => path.at(-1) === 'bondPorts');
  expect([text, text.replace(/targets: \[.*?\],/, '')].map(isWarned)).toEqual([false, true]);
});
