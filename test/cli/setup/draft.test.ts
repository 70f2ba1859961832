import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import type { HostAddress, HostNic } from '../../../src/host/host.js';
import { draftNewConfig, addNodeToConfig, stripCommentedConfigSamples } from '../../../src/cli/setup/draft.js';
import { ConfigEditor } from '../../../src/config/editor.js';
import { surveyHostNetworks } from '../../../src/cli/setup/survey.js';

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

test('discovery assigns no standby NIC to a NIC with a DHCP address', () => {
  const { nets, notes } = surveyHostNetworks([nic('eth0', [{ ...OWN, validS: 600 }]), nic('eth1')], BOTH_WAYS, []);
  expect([nets[0]!.standby, notes[0]]).toEqual([[], expect.stringContaining('by DHCP')]);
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
  expect(found.notes).toEqual([expect.stringContaining('the gateway 10.77.0.254 is outside')]);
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

test('a joining host with an interface that is down is shown how to add that interface later', () => {
  const { text } = draftNewConfig('shop', '/key', 'alpha', surveyHostNetworks([nic('eth0', [OWN])], [], []));
  const found = surveyHostNetworks([nic('eth0', [address('10.77.0.2/24')]), nic('eth1', [], { admin: false })], [], []);
  expect(addNodeToConfig(text, parseCluster(text), 'beta', found)!.notes.at(-1)).toMatch(/under nodes\.beta.*standby:/);
});

test('a configuration file that uses every key keeps its meaning and comments when it passes through the editor', () => {
  const text = readFileSync('src/config/reference.yaml', 'utf8');
  const edited = new ConfigEditor(text).text();
  expect(parseCluster(edited)).toEqual(parseCluster(text));
  expect(edited.match(/# .*/g)).toEqual(text.match(/# .*/g));
});
