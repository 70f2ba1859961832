/** Tests which routes are refused before they are applied. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readClusterFileToApply } from '../../src/cli/trusted-file.js';
import { parseCluster } from '../../src/config/parse.js';
import { checkRouteResources } from '../../src/config/rules/route-rules.js';
import { parseRoute } from '../../src/config/values/route.js';
import { writeAcceptedConfig } from '../../src/daemon/revisions/accepted-config.js';
import { checkPackageRoutes } from '../../src/host/programs/route-readiness.js';
import { checkRouteSyntax } from '../../src/host/programs/route-syntax.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';

const textWith = (route: string, before = '') => `
cluster: shop
key: /etc/baton/cluster.key
nets: { wan: { heartbeat: public } }
nodes: { alpha: { wan: { primary: eth0, address: 10.77.0.1/24 } } }
packages:
  web: { nodes: [alpha], exclusive: false, resources: [{ address: 203.0.113.100/24, net: wan }, ${before} { route: '${route}' }] }
`;
const clusterWith = (route: string, before = '') => parseCluster(textWith(route, before));
const syntaxErrors = (route: string) => checkRouteSyntax(clusterWith(route).packages[0]!, 'any-host');

test.each([
  ['default via fe80::1', /needs an interface/],
  ['default via 10.9.0.1 onlink', /needs an interface/],
  ['default nexthop via fe80::1 dev eth0 nexthop via fe80::2', /fe80::2 needs an interface/],
  ['10.88.0.1/255.255.0.0 via 10.77.0.254', /write 10.88.0.0\/16/],
  ['10.88.0.1/16 via 10.77.0.254', /write 10.88.0.0\/16/],
  ['default vai 10.77.0.254', /neither/],
])('no kernel accepts the route %s, but a file that has it still starts', (route, why) => {
  expect(checkRouteResources(clusterWith(route))).toMatchObject([
    { text: expect.stringMatching(why) as string, failsApply: true },
  ]);
});

test.each([
  'default via fe80::1 dev eth0',
  'default via inet6 fd77::1 metric 10',
  '0.0.0.0/0 via 10.77.0.254 src 203.0.113.100 table 100',
  '10.88/16 via 10.77.0.254',
  '10.88.0.0/255.255.0.0 via 10.77.0.254',
  '10.88.0.0/16 via inet6 fe80::1 dev eth0 proto unheard-of',
  '10.88.0.0/16 dev bt-none table only-on-the-nodes',
  '10.88.0.0/16 dev bt-none vrf bt-later',
  'blackhole 10.88.0.0/16',
  'default nexthop via 10.77.0.253 nexthop via 10.77.0.254 weight 2',
])('the route %s is valid', async (route) => {
  expect(await syntaxErrors(route)).toEqual([]);
  expect(checkRouteResources(clusterWith(route))).toEqual([]);
});

test.each([
  ['10.88.0.0/16 gw 10.77.0.254 dev eth0', '"gw"'],
  ['default via 10.77.0.254 metrc 5', '"metrc"'],
  ['default nexthop via 10.77.0.253 dev bt-none nexthop via 10.77.0.254 wieght 2', '"wieght"'],
  ['10.88.0.0/16 via fd77::1', '"fd77::1"'],
  ['10.88.0.0/33 via 10.77.0.254', '"10.88.0.0/33"'],
  ['default via 10.77.0.256', '"10.77.0.256"'],
  ['default via 10.77.0.254 metric low', '"low"'],
  ['default via 10.77.0.254 metric', 'has no value'],
  ['default via 10.77.0.254 dev', 'has no value'],
])('ip refuses the route %s', async (route, why) => {
  expect(await syntaxErrors(route)).toMatchObject([{ text: expect.stringContaining(why) as string }]);
});

test('a route is accepted if ip cannot be asked', async () => {
  vi.stubEnv('PATH', '/nonexistent');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await syntaxErrors('default via 10.77.0.254 metrc 5')).toEqual([]);
});

test('an impossible route blocks apply only if it is new', async () => {
  const folder = createTempDirectory('routes');
  onTestFinished(() => removeDirectory(folder));
  const path = join(folder, 'cluster.yaml');
  await writeAcceptedConfig(folder, { text: textWith('default via fe80::1'), key: '/etc/baton/cluster.key' });
  writeFileSync(path, textWith('default via fe80::1', '{ route: 10.88.0.0/16 dev lo },'));
  await expect(readClusterFileToApply(path, folder)).resolves.toBeDefined();
  writeFileSync(path, textWith('default via fe80::2'));
  await expect(readClusterFileToApply(path, folder)).rejects.toThrow('needs an interface');
});

test('a pasted route has the digest that version 0.7.0 computes', () => {
  expect(clusterWith('default via 10.77.0.254 proto static').digest).toBe(
    'e047d9c00a01a37285e336f2a423b52151c058629cc03e2760199d9c22e72b92',
  );
});

test.each([
  { why: 'an unknown table', route: 'default via 10.77.0.254 table bt-none', errors: 1 },
  { why: "a gateway beside the node's address", route: 'default via 10.77.0.254', errors: 0 },
  { why: 'a gateway beside the virtual IP', route: 'default via 203.0.113.1', errors: 0 },
  { why: 'a gateway in no subnet', route: 'default via 198.51.100.1', errors: 1 },
  {
    why: 'a gateway that an earlier route reaches',
    before: '{ route: 198.51.100.1 dev lo },',
    route: 'default via 198.51.100.1',
    errors: 0,
  },
  { why: 'a missing interface', route: '10.88.0.0/16 dev bt-none', errors: 1 },
  {
    why: 'an interface that a program may create',
    before: '{ systemd: tunnel },',
    route: '10.88.0.0/16 dev bt-none',
    errors: 0,
  },
])('the host check of $why', async ({ route, before, errors }) => {
  const cluster = clusterWith(route, before);
  expect(await checkPackageRoutes(cluster, cluster.nodes[0]!, cluster.packages[0]!)).toHaveLength(errors);
});

test.each([
  { why: 'released versions add it for IPv6', route: 'default via inet6 fe80::1 dev eth0', family: 6 },
  { why: 'ip prints it for IPv4', route: 'default via inet6 fe80::1 dev eth0 proto bgp', family: 4 },
])('a default route is IPv$family if $why', ({ route, family }) => {
  expect(parseRoute(route).family).toBe(family);
});
