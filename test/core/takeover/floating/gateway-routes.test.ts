import { expect, test } from 'vitest';
import type { Package } from '../../../../src/base/cluster.js';
import { PACKAGE_ROUTE_PROTOCOL } from '../../../../src/base/configured/routed.js';
import { parseCluster } from '../../../../src/config/parse.js';
import type { Route } from '../../../../src/core/input.js';
import { FloatingBench, packageWithAddresses } from './floating-bench.js';

const PROTOCOL_BOOT = 3;
/** The node has no address of its own in this subnet. */
const WEB = packageWithAddresses('web', '10.99.0.100/24');
/** This package has a route, and does not run in these tests. */
const [VPN] = parseCluster(
  `
cluster: test
key: /key
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages:
  vpn: { nodes: [alpha], exclusive: false, resources: [{ route: 10.88.0.0/24 via 10.99.0.253 }] }
`,
  'test.yaml',
).packages as [Package];

/** Pulls the cable of eth0 while the record has a route through the subnet of `web`. Returns the NICs that then have it. */
function nicsAfterFailover(packages: Package[], protocol: number, isRemovedFirst: boolean): string[] {
  const bench = new FloatingBench({ packages }).start();
  bench.grant({ web: 5 }, 60_000);
  const common = { family: 4, table: 254, scope: 0, type: 1, tos: 0, flags: 0, nic: 'eth0' } as const;
  const route: Route = { ...common, destination: '10.88.0.0/24', gateway: '10.99.0.253', protocol };
  bench.kernel.apply({ do: 'append-route', route });
  bench.observe();
  bench.pass(3000);
  bench.kernel.nics['eth0']!.carrier = false;
  if (isRemovedFirst) bench.kernel.apply({ do: 'delete-route', route });
  bench.health('eth0', 'down', 'carrier');
  bench.observe();
  bench.pass(100);
  expect(bench.kernel.nics['eth1']!.addresses.map(({ local }) => local)).toContain('10.99.0.100');
  return bench.kernel.routes.filter(({ destination }) => destination === route.destination).map(({ nic }) => nic);
}

test.each([
  { why: "an administrator's route moves", packages: [WEB, VPN], protocol: PROTOCOL_BOOT, isRemoved: false },
  { why: 'it also moves if it went with the link', packages: [WEB, VPN], protocol: PROTOCOL_BOOT, isRemoved: true },
  { why: "a package's route moves", packages: [WEB, VPN], protocol: PACKAGE_ROUTE_PROTOCOL, isRemoved: false },
  { why: 'no stopped package can have removed it', packages: [WEB], protocol: PACKAGE_ROUTE_PROTOCOL, isRemoved: true },
])('a route through the subnet of a virtual IP follows that address: $why', ({ packages, protocol, isRemoved }) => {
  expect(nicsAfterFailover(packages, protocol, isRemoved)).toEqual(['eth1']);
});

test('a route that a stopped package may have removed does not come back', () => {
  expect(nicsAfterFailover([WEB, VPN], PACKAGE_ROUTE_PROTOCOL, true)).toEqual([]);
});
