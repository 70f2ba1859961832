import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { draftNewConfig, addNodeToConfig, stripCommentedConfigSamples } from '../../../src/cli/setup/draft.js';
import { chooseNetworks } from '../../../src/cli/setup/network-choice.js';
import { withoutGeneratedTiming } from '../../../src/cli/setup/pause-tolerance.js';
import { adviseOnSpareLinks } from '../../../src/cli/setup/spare-links.js';
import { surveyHostNetworks } from '../../../src/cli/setup/survey.js';
import { ConfigEditor } from '../../../src/config/editor.js';
import { parseCluster } from '../../../src/config/parse.js';
import type { HostAddress, HostNic } from '../../../src/host/host.js';

const address = (text: string, more = {}): HostAddress => {
  const [ip = '', length] = text.split('/');
  return { family: ip.includes(':') ? 6 : 4, address: ip, prefixLength: Number(length), linkLocal: false, ...more };
};
const nic = (name: string, addresses: HostAddress[] = [], more = {}): HostNic => ({
  nic: name,
  ifindex: 1,
  mac: '',
  mtu: 1500,
  linkType: 'ether',
  admin: true,
  carrier: true,
  addresses,
  ...more,
});
const OWN = address('10.77.0.1/24');
const BOTH_WAYS: [string, string][] = [
  ['eth0', 'eth1'],
  ['eth1', 'eth0'],
];

test.each([
  ['on the same layer 2 segment', nic('eth1'), BOTH_WAYS, ['eth1'], /^$/],
  [
    'reachable in one direction only',
    nic('eth1'),
    BOTH_WAYS.slice(1),
    [],
    /eth1 was left out because it has no address/,
  ],
  ['down', nic('eth1', [], { admin: false }), [], [], /ip link set eth1 up/],
  ['without carrier', nic('eth1', [], { carrier: false }), [], [], /no carrier/],
  ['a port of a bond', nic('eth1', [], { master: 'bond0' }), [], [], /a port of bond0/],
  ['the Docker bridge', nic('docker0', [address('172.17.0.1/16')]), [], [], /a container/],
])(
  'discovery uses a second NIC as a standby NIC, or explains why not, when that NIC is %s',
  (_, second, pairs, standby, note) => {
    const { nets, notes } = surveyHostNetworks([nic('eth0', [OWN]), second], pairs, []);
    expect(nets).toMatchObject([{ primary: 'eth0', standby }]);
    expect(notes.join()).toMatch(note);
  },
);

test.each([
  ['iifname "eth0" tcp dport 5432 drop', []],
  ['oifname "eth0" masquerade', []],
  ['iifname { "eth0", "eth1" } drop', ['eth1']],
])('with the firewall rule %s, the standby interfaces are %j', (text, standby) => {
  const firewall = [{ table: 'inet filter', chain: 'input', listed: text, text }];
  const { nets, notes } = surveyHostNetworks([nic('eth0', [OWN]), nic('eth1')], BOTH_WAYS, [], [], [], firewall);
  expect(nets[0]!.standby).toEqual(standby);
  const advice = /^eth1 was left out because a firewall rule .*"standby: \[eth1\]".*apply to both eth0 and eth1$/;
  expect(notes).toEqual(standby.length > 0 ? [] : [expect.stringMatching(advice)]);
});

test('discovery assigns no standby NIC to a NIC with a DHCP address', () => {
  const { nets } = surveyHostNetworks([nic('eth0', [{ ...OWN, validS: 600 }]), nic('eth1')], BOTH_WAYS, []);
  expect([nets[0]!.standby, nets[0]!.notes[0]]).toEqual([[], expect.stringContaining('by DHCP')]);
});

test("discovery does not treat keepalived's virtual IPs or autoconfigured IPv6 addresses as the host's own addresses", () => {
  const others = [address('10.77.0.101/24'), address('fd77::9/64', { validS: 600 })];
  const { nets } = surveyHostNetworks([nic('eth0', [address('10.77.0.100/32'), OWN, ...others])], [], []);
  expect(nets[0]!.addresses).toMatchObject([{ address: '10.77.0.1' }]);
});

test('the network with the gateway becomes the public network, and a joining host matches its NICs to networks by subnet', () => {
  const first = surveyHostNetworks(
    [nic('hb0', [address('10.78.0.1/24')]), nic('eth0', [OWN])],
    [],
    [{ nic: 'eth0', address: '10.77.0.254' }],
  );
  const { text } = draftNewConfig('0800', '/key', 'alpha', first);
  const join = (...nics: HostNic[]) =>
    addNodeToConfig(text, parseCluster(text), 'beta', surveyHostNetworks(nics, [], []));
  const both = join(
    nic('a', [address('10.78.0.2/24')]),
    nic('b', [address('10.77.0.2/24')]),
    nic('c', [address('10.1.0.2/24')]),
  )!;
  expect(parseCluster(both.text)).toMatchObject({
    name: '0800',
    log: { format: 'text' },
    nets: [{ name: 'public', targets: [{ address: '10.77.0.254' }] }, { name: 'private1' }],
    nodes: [
      {},
      {
        nets: [
          { net: 'public', primary: 'b' },
          { net: 'private1', primary: 'a' },
        ],
      },
    ],
  });
  expect(both.notes).toEqual(['c was left out because no other node has an address in 10.1.0.0/24']);
  expect(join(nic('c', [address('10.1.0.2/24')]))).toBeNull();
});

test('a gateway outside the subnet of the first address is not made a ping target, which would be invalid', () => {
  const found = surveyHostNetworks(
    [nic('eth0', [address('10.1.0.1/24'), OWN])],
    [],
    [{ nic: 'eth0', address: '10.77.0.254' }],
  );
  expect(parseCluster(draftNewConfig('shop', '/key', 'alpha', found).text).nets[0]!.targets).toEqual([]);
  expect(found.nets[0]!.notes).toEqual([expect.stringContaining('the gateway 10.77.0.254 is outside')]);
});

test('the commented samples of a new file are valid once they are filled in', () => {
  const { text } = draftNewConfig('shop', '/key', 'alpha', surveyHostNetworks([nic('eth0', [OWN])], [], []));
  const both = addNodeToConfig(
    text,
    parseCluster(text),
    'beta',
    surveyHostNetworks([nic('eth0', [address('10.77.0.2/24')])], [], []),
  )!;
  const filled = both.text
    .replace(/^# (?=quorum:|packages:| {2})/gm, '')
    .replace('ADDRESS', '10.77.0.9')
    .replace('ADDRESS', '10.77.0.100')
    .replace('NODE, OTHER-NODE', 'alpha, beta');
  expect(parseCluster(filled).packages).toMatchObject([{ name: 'web' }]);
  expect(stripCommentedConfigSamples(both.text)).not.toContain('ADDRESS');
});

test.each<[string, (last: number) => HostNic[], RegExp]>([
  [
    'an interface that is down',
    () => [nic('eth1', [], { admin: false })],
    /nodes\.beta\.public.*\n +standby: \[eth1\]/,
  ],
  ['a second subnet', (last) => [nic('hb0', [address(`10.78.0.${last}/24`)])], /hb0, address: 10.78.0.2\/24 .*beta$/],
  ['different subnets', (last) => [nic('hb0', [address(`10.78.${last}.1/24`)])], /^$/],
  ['NAT interfaces', () => [nic('eth1', [address('10.0.2.15/24')])], /^$/],
  ['container bridges', (last) => [nic('docker0', [address(`172.17.0.${last}/16`)])], /^$/],
  ['ports of a bond, and Wi-Fi', () => [nic('eth1', [], { master: 'eth0' }), nic('wlan0')], /^$/],
])('join advises two hosts with %s only on what they can use', (_, more, advice) => {
  const hosts = [1, 2].map((last) => [nic('eth0', [address(`10.77.0.${last}/24`)]), ...more(last)]);
  const { text } = draftNewConfig('shop', '/key', 'alpha', surveyHostNetworks([nic('eth0', [OWN])], [], []));
  const both = addNodeToConfig(text, parseCluster(text), 'beta', surveyHostNetworks(hosts[1]!, [], []))!;
  expect(adviseOnSpareLinks(parseCluster(both.text), hosts).join('\n')).toMatch(advice);
});

test('a configuration file that uses every key keeps its meaning and comments when it passes through the editor', () => {
  const text = readFileSync('src/config/reference.yaml', 'utf8');
  const edited = new ConfigEditor(text).text();
  expect(parseCluster(edited)).toEqual(parseCluster(text));
  expect(edited.match(/# .*/g)).toEqual(text.match(/# .*/g));
});

test.each([
  ['the firewall bridge of a guest', [nic('fwbr100i0', [], { kind: 'bridge' })], false],
  [
    'a bridge behind a veth pair',
    [nic('b', [], { kind: 'bridge' }), nic('p', [], { master: 'b', isLocalPair: true })],
    false,
  ],
  ['an end of a veth pair', [nic('b', [], { kind: 'veth', isLocalPair: true })], false],
  ['a port of Open vSwitch', [nic('b', [], { kind: 'openvswitch' })], false],
  ['a VLAN on the same cable', [nic('b', [], { kind: 'vlan', below: 'eno1' })], false],
  ['a VLAN on another cable', [nic('b', [], { kind: 'vlan', below: 'eno2' }), nic('eno2')], true],
  ['a bridge with another cable', [nic('b', [], { kind: 'bridge' }), nic('eno2', [], { master: 'b' })], true],
])('whether %s becomes a standby depends on its cable', (_, others, isStandby) => {
  const name = others[0]!.nic;
  const host = [nic('vmbr0', [OWN], { kind: 'bridge' }), nic('eno1', [], { master: 'vmbr0' }), ...others];
  const pairs: [string, string][] = [
    ['vmbr0', name],
    [name, 'vmbr0'],
  ];
  expect(surveyHostNetworks(host, pairs, []).nets[0]!.standby).toEqual(isStandby ? [name] : []);
});

const vagrantGuest = (last: number): HostNic[] => [
  nic('eth0', [address('10.0.2.15/24', { validS: 600 })]),
  nic('eth1', [address(`192.168.56.${last}/24`)]),
  nic('eth2', [address(`10.1.0.${last}/24`), address(`10.2.0.${last}/24`)]),
];

function chooseInVagrant(interfaces: string[], addresses: string[]) {
  const found = surveyHostNetworks(vagrantGuest(1), [], [{ nic: 'eth0', address: '10.0.2.2' }], addresses);
  return chooseNetworks(found, vagrantGuest(1), { interfaces, addresses });
}

test.each([
  [[], [], ['192.168.56.1']],
  [[], ['10.0.2.100'], ['10.0.2.15']],
  [[], ['10.2.0.100'], ['10.2.0.1']],
  [['eth2', 'eth1'], ['10.0.2.100'], ['10.1.0.1', '192.168.56.1']],
])(
  'with the interfaces %j and the addresses %j, a Vagrant guest uses %j and suggests the rest',
  (interfaces, addresses, expected) => {
    const { nets, notes } = chooseInVagrant(interfaces, addresses);
    expect(nets.map((net) => net.addresses[0]!.address)).toEqual(expected);
    expect(notes).toEqual(Array(3 - expected.length).fill(expect.stringContaining('add --interface eth')));
  },
);

test('an address in no subnet, and an unknown interface, are refused', () => {
  expect(() => chooseInVagrant([], ['fd77::1'])).toThrow('fd77::1 is in no subnet of this host');
  expect(() => chooseInVagrant(['eth9'], [])).toThrow('eth9 cannot be used, because it does not exist');
});

test('a joining host leaves out a NAT interface that has the same address as on another node', () => {
  const { text } = draftNewConfig('shop', '/key', 'alpha', surveyHostNetworks(vagrantGuest(1), [], []));
  const both = addNodeToConfig(text, parseCluster(text), 'beta', surveyHostNetworks(vagrantGuest(2), [], []))!;
  expect(parseCluster(both.text).nodes[1]!.nets.map(({ primary }) => primary)).toEqual(['eth1', 'eth2']);
});

test('only a host that can pause gets a longer nodeTimeout, which an import removes unless it was edited', () => {
  const found = surveyHostNetworks([nic('eth0', [OWN])], [], []);
  const [plain = '', ...tolerant] = ([null, 'virtual-machine', 'no-real-time'] as const).map(
    (cause) => draftNewConfig('shop', '/key', 'alpha', found, cause).text,
  );
  expect([plain, ...tolerant].map((text) => parseCluster(text).timing.nodeTimeoutMs)).toEqual([1000, 3000, 3000]);
  expect(tolerant.map(withoutGeneratedTiming)).toEqual([plain, plain]);
  expect(withoutGeneratedTiming(tolerant[0]!.replace('3s', '5s')), 'a file from 0.5.0').toBe(plain);
  expect(withoutGeneratedTiming(tolerant[0]!.replace('3s', '8s'))).toContain('8s');
});
