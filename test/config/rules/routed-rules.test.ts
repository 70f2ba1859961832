import { expect, test } from 'vitest';
import { pingTargetsOf } from '../../../src/base/configured/routed.js';
import { parseCluster } from '../../../src/config/parse.js';
import {
  configErrorsWith,
  configWarningsWith,
  TWO_NODE_CONFIG,
  twoNodeConfigWith,
  type TextReplacement,
} from '../two-nodes.js';

const ROUTED = `cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { routed: true, heartbeat: public }
nodes:
  alpha: { public: { primary: eth0, address: 10.0.1.2/24, targets: 10.0.1.1 } }
  beta: { public: { primary: eth0, address: 10.0.2.2/32, targets: [10.0.2.1, 'fe80::1'] } }
quorum: { arbiter: { disk: /dev/sdb } }
packages:
  web: { nodes: [alpha, beta], resources: [{ address: 192.0.2.100, net: public }] }
`;
const routedWith = (...changes: TextReplacement[]): TextReplacement[] => [[TWO_NODE_CONFIG, ROUTED], ...changes];
const netKeys = (text: string): TextReplacement => ['routed: true', `routed: true, ${text}`];

test('a routed network with nodes in different subnets and a virtual IP in neither has no warnings', () => {
  expect(configWarningsWith(routedWith())).toEqual([]);
});

test("a node pings its own targets and the network's, which may be behind a router", () => {
  const cluster = parseCluster(twoNodeConfigWith(routedWith(netKeys('targets: [10.9.9.9, 10.0.1.1]'))));
  const targetsOf = (node: string): string[] => pingTargetsOf(cluster, node, 'public').map(({ address }) => address);
  expect(targetsOf('alpha')).toEqual(['10.0.1.1', '10.9.9.9']);
  expect(targetsOf('beta')).toEqual(['10.0.2.1', 'fe80::1', '10.9.9.9', '10.0.1.1']);
});

test('an address that a load balancer delivers may have a prefix length', () => {
  const changes = routedWith(['192.0.2.100', '192.0.2.100/24'], ['web: { ', 'web: { probePort: 62000, ']);
  expect(parseCluster(twoNodeConfigWith(changes)).packages).toHaveLength(1);
});

test('routed: false does not change the digest', () => {
  const changed = twoNodeConfigWith([['heartbeat: public', 'heartbeat: public, routed: false']]);
  expect(parseCluster(changed)).toEqual(parseCluster(TWO_NODE_CONFIG));
});

test.each<[string, TextReplacement]>([
  ['mac: follow needs standby interfaces', netKeys('mac: follow')],
  ['use a bond as the primary interface', ['primary: eth0', 'primary: eth0, standby: eth1']],
  ['a MAC address cannot move between its nodes', ['net: public', 'net: public, mac: "02:00:00:00:00:09"']],
  ['remove the prefix length /24', ['192.0.2.100', '192.0.2.100/24']],
  ['drain forwards Ethernet frames', ['web: { ', 'web: { drain: 30s, ']],
  ['own ping targets only on a routed network', ['routed: true, ', '']],
  ['10.0.2.2 is the address of node beta', ['targets: 10.0.1.1', 'targets: 10.0.2.2']],
  ['10.0.1.1 is listed twice', ['targets: 10.0.1.1', 'targets: [10.0.1.1, 10.0.1.1]']],
  ['use the address of another machine', ['targets: 10.0.1.1', 'targets: 10.0.1.255']],
])('error: %s', (text, change) => {
  expect(configErrorsWith(routedWith(change))).toContainEqual(expect.stringContaining(text));
});

test.each<[string, TextReplacement]>([
  ['node alpha has no ping target on the routed network public', [', targets: 10.0.1.1', '']],
  ['announceRate has no effect', netKeys('announceRate: 100')],
  ['probeBeforeClaim has no effect', netKeys('probeBeforeClaim: false')],
])('warning: %s', (text, change) => {
  expect(configWarningsWith(routedWith(change))).toEqual([expect.stringContaining(text)]);
});
