/**
 * Tests removing a service address that is the interface's primary IPv4 address: the host's own addresses and routes
 * must survive.
 */

import { expect, it } from 'vitest';
import type { Route } from '../../../src/core/input.js';
import { makeTypicalKernel } from './bench.js';
import { FloatingBench, packageWithAddresses, FLOATING_V4 } from './floating/floating-bench.js';
import type { ModelKernel } from './model-kernel.js';

const PROMOTE = 'ipv4/conf/{nic}/promote_secondaries';
const ROUTE = { family: 4, table: 254, protocol: 4, scope: 0, type: 1, tos: 0, nic: 'eth0', flags: 0 } as const;

/**
 * Returns a kernel in which the service address precedes the host's own, as after a migration from other cluster
 * software.
 */
function foreignFirst(): ModelKernel {
  const kernel = makeTypicalKernel();
  const nic = kernel.nics['eth0']!;
  nic.settings[PROMOTE] = '0';
  nic.addresses = nic.addresses.filter(({ family }) => family === 6);
  kernel.routes = kernel.routes.filter(({ family }) => family === 6);
  for (const local of [FLOATING_V4, '10.77.0.1', '10.77.0.5']) {
    kernel.apply({
      do: 'add-address',
      nic: 'eth0',
      address: { family: 4, local, prefixLength: 24, scope: 0, flags: 0 },
    });
  }
  kernel.apply({
    do: 'append-route',
    route: { ...ROUTE, destination: '0.0.0.0/0', gateway: '10.77.0.254', preferredSource: FLOATING_V4 },
  });
  return kernel;
}

function has({ nics }: ModelKernel): string[] {
  return nics['eth0']!.addresses.filter(({ family }) => family === 4).map((x) => `${x.local}/${x.prefixLength}`);
}

function defaultRoute({ routes }: ModelKernel): Route | undefined {
  return routes.find(({ destination }) => destination === '0.0.0.0/0');
}

it.each([
  ['served elsewhere', false, ['10.77.0.1/24', '10.77.0.5/24']],
  ['served here', true, ['10.77.0.1/24', `${FLOATING_V4}/32`, '10.77.0.5/24']],
])(
  'the host keeps its own addresses and default route when a pre-existing service address is %s',
  (_, isServed, addresses) => {
    const bench = new FloatingBench({ packages: [packageWithAddresses('web', FLOATING_V4)] }, foreignFirst()).start();
    if (isServed) bench.grant({ web: 5 });
    bench.pass(3000);
    expect(has(bench.kernel).sort()).toEqual(addresses);
    expect(defaultRoute(bench.kernel)).toMatchObject({ gateway: '10.77.0.254' });
    const order = bench.orders.filter((each) => /promote|set-sysctl eth0|delete-address/.test(each));
    expect(order.at(-1)).toBe(`delete-address eth0 ${FLOATING_V4}`);
    bench.servingPermission.mayGo = true;
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(2000);
    expect(bench.exited).toBe(0);
    expect(has(bench.kernel).sort()).toEqual(['10.77.0.1/24', '10.77.0.5/24']);
    expect(defaultRoute(bench.kernel)).toBeDefined();
    expect(bench.kernel.nics['eth0']!.settings[PROMOTE]).toBe('0');
  },
);

it.each([
  ['single addresses', 32, ''],
  ['in the subnet of the own address', 24, '/24'],
])('virtual IPs that are %s follow an own address that DHCP has added again, and then stay', (_, length, suffix) => {
  const virtual = [FLOATING_V4, '10.77.0.101'];
  const packages = [packageWithAddresses('web', ...virtual.map((address) => address + suffix))];
  const bench = new FloatingBench({ packages }).start();
  const nic = bench.kernel.nics['eth0']!;
  const deletions = (): string[] => bench.orders.filter((each) => each.includes('delete-address'));
  nic.settings[PROMOTE] = '1';
  bench.grant({ web: 5 });
  bench.pass(3000);
  expect(deletions()).toEqual([]);
  const own = nic.addresses.filter(({ family, local }) => family === 4 && !virtual.includes(local));
  for (const address of own) bench.kernel.apply({ do: 'delete-address', nic: 'eth0', address });
  for (const address of own) bench.kernel.apply({ do: 'add-address', nic: 'eth0', address: { ...address, flags: 0 } });
  expect(has(bench.kernel)[0]).toBe(`${FLOATING_V4}/${length}`);
  bench.observe();
  bench.pass(20_000);
  expect(has(bench.kernel)[0]).toBe('10.77.0.1/24');
  expect(has(bench.kernel)).toHaveLength(own.length + virtual.length);
  expect(deletions()).toEqual(virtual.map((address) => `delete-address eth0 ${address}`));
  expect(bench.state.alarms).toEqual({});
});

it('promote_secondaries is enabled when baton renews an existing service address, so that its expiry removes no other address', () => {
  const bench = new FloatingBench(
    { packages: [packageWithAddresses('web', `${FLOATING_V4}/24`)] },
    foreignFirst(),
  ).start();
  bench.grant({ web: 5 });
  bench.pass(1000);
  expect(has(bench.kernel)).toContain(`${FLOATING_V4}/24`);
  expect(bench.kernel.nics['eth0']!.settings[PROMOTE]).toBe('1');
});

it('promote_secondaries is left unchanged on an interface where no address is secondary to a floating address', () => {
  const kernel = makeTypicalKernel();
  kernel.nics['eth0']!.settings[PROMOTE] = '0';
  const bench = new FloatingBench({}, kernel).start();
  bench.grant({ web: 5 });
  bench.pass(1000);
  bench.halt();
  expect(bench.kernel.nics['eth0']!.settings[PROMOTE]).toBe('0');
});
