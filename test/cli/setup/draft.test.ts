import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import type { HostAddress, HostNic } from '../../src/daemon/host.js';
import { newFile, withNode } from '../../src/first-file/draft.js';
import { Editor } from '../../src/first-file/editor.js';
import { survey } from '../../src/first-file/survey.js';

const address = (text: string, more = {}): HostAddress => {
  const [ip = '', length] = text.split('/');
  return { family: ip.includes(':') ? 6 : 4, address: ip, prefixLength: Number(length), linkLocal: false, ...more };
};
const nic = (name: string, addresses: HostAddress[] = [], more = {}): HostNic => ({
  ...{ nic: name, ifindex: 1, mac: '', mtu: 1500, linkType: 'ether', admin: true, carrier: true, addresses },
  ...more,
});
const OWN = address('10.77.0.1/24');
const BOTH_WAYS: [string, string][] = [
  ['eth0', 'eth1'],
  ['eth1', 'eth0'],
];

test.each([
  ['on the same wire', nic('eth1'), BOTH_WAYS, ['eth1'], /^$/],
  ['heard one way only', nic('eth1'), BOTH_WAYS.slice(1), [], /eth1 is left out: it has no address/],
  ['down', nic('eth1', [], { admin: false }), [], [], /ip link set eth1 up/],
  ['without carrier', nic('eth1', [], { carrier: false }), [], [], /no carrier/],
  ['a port of a bond', nic('eth1', [], { master: 'bond0' }), [], [], /a port of bond0/],
  ['that of Docker', nic('docker0', [address('172.17.0.1/16')]), [], [], /a guest/],
])('a second NIC that is %s', (_, second, pairs, standby, note) => {
  const { nets, notes } = survey([nic('eth0', [OWN]), second], pairs, []);
  expect(nets).toMatchObject([{ primary: 'eth0', standby }]);
  expect(notes.join()).toMatch(note);
});

test('an address by DHCP gets no standby', () => {
  const { nets, notes } = survey([nic('eth0', [{ ...OWN, validS: 600 }]), nic('eth1')], BOTH_WAYS, []);
  expect([nets[0]!.standby, notes[0]]).toEqual([[], expect.stringContaining('by DHCP')]);
});

test("keepalived's addresses and those from routers are not taken for the host's own", () => {
  const others = [address('10.77.0.101/24'), address('fd77::9/64', { validS: 600 })];
  const { nets } = survey([nic('eth0', [address('10.77.0.100/32'), OWN, ...others])], [], []);
  expect(nets[0]!.addresses).toMatchObject([{ address: '10.77.0.1' }]);
});

test('the net with the gateway is the public one, and a second host finds its nets by their subnets', () => {
  const first = survey(
    [nic('hb0', [address('10.78.0.1/24')]), nic('eth0', [OWN])],
    [],
    [{ nic: 'eth0', address: '10.77.0.254' }],
  );
  const { text } = newFile('0800', '/key', 'alpha', first);
  const join = (...nics: HostNic[]) => withNode(text, parseCluster(text), 'beta', survey(nics, [], []));
  const both = join(
    nic('a', [address('10.78.0.2/24')]),
    nic('b', [address('10.77.0.2/24')]),
    nic('c', [address('10.1.0.2/24')]),
  )!;
  expect(parseCluster(both.text)).toMatchObject({
    name: '0800',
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
  expect(both.notes).toEqual(['c is left out: no other node is in 10.1.0.0/24']);
  expect(join(nic('c', [address('10.1.0.2/24')]))).toBeNull();
});

test('a file with every key keeps its meaning and its comments when it is edited', () => {
  const text = readFileSync('src/config/reference.yaml', 'utf8');
  const edited = new Editor(text).text();
  expect(parseCluster(edited)).toEqual(parseCluster(text));
  expect(edited.match(/# .*/g)).toEqual(text.match(/# .*/g));
});
