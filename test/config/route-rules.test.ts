/** Tests which routes are refused before they are applied. */
import { expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { checkRouteResources } from '../../src/config/rules/route-rules.js';
import { checkPackageRoutes } from '../../src/host/programs/route-readiness.js';

const clusterWith = (route: string, before = '') =>
  parseCluster(`
cluster: shop
key: /etc/baton/cluster.key
nets: { wan: { heartbeat: public } }
nodes: { alpha: { wan: { primary: eth0, address: 10.77.0.1/24 } } }
packages:
  web: { nodes: [alpha], exclusive: false, resources: [{ address: 203.0.113.100/24, net: wan }, ${before} { route: '${route}' }] }
`);

test.each([
  ['default via fe80::1', /needs an interface/],
  ['default via 10.9.0.1 onlink', /needs an interface/],
  ['default nexthop via fe80::1 dev eth0 nexthop via fe80::2', /fe80::2 needs an interface/],
  ['10.88.0.0/16 via fd77::1', /mixes IPv4 and IPv6/],
  ['10.88.0.1/16 via 10.77.0.254', /write 10.88.0.0\/16/],
  ['10.88.0.0/33 via 10.77.0.254', /prefix length/],
  ['default via 10.77.0.256', /not an IP address/],
  ['default vai 10.77.0.254', /neither/],
  ['default via 10.77.0.254 metric low', /metric/],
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
  'blackhole 10.88.0.0/16',
  'default nexthop via 10.77.0.253 nexthop via 10.77.0.254 weight 2',
])('the route %s is valid', (route) => {
  expect(checkRouteResources(clusterWith(route))).toEqual([]);
});

test.each([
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
