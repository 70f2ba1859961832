/** A service address that stood before the host's own goes alone: addresses and routes of the host stay. */
import { expect, it } from 'vitest';
import type { Route } from '../../src/input.js';
import { FloatingStand, packageOf, V4 } from './floating/floating-stand.js';
import type { ModelKernel } from './model-kernel.js';
import { ordinaryKernel } from './stand.js';

const PROMOTE = 'ipv4/conf/{nic}/promote_secondaries';
const ROUTE = { family: 4, table: 254, protocol: 4, scope: 0, type: 1, tos: 0, nic: 'eth0', flags: 0 } as const;

/** As a move from another cluster program leaves it. */
function foreignFirst(): ModelKernel {
  const kernel = ordinaryKernel();
  const nic = kernel.nics['eth0']!;
  nic.settings[PROMOTE] = '0';
  nic.addresses = nic.addresses.filter(({ family }) => family === 6);
  kernel.routes = kernel.routes.filter(({ family }) => family === 6);
  for (const local of [V4, '10.77.0.1', '10.77.0.5'])
    kernel.apply({
      do: 'add-address',
      nic: 'eth0',
      address: { family: 4, local, prefixLength: 24, scope: 0, flags: 0 },
    });
  kernel.apply({
    do: 'append-route',
    route: { ...ROUTE, destination: '0.0.0.0/0', gateway: '10.77.0.254', preferredSource: V4 },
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
  ['served here', true, ['10.77.0.1/24', `${V4}/32`, '10.77.0.5/24']],
])('%s: the host keeps its addresses and its default route', (_, isServed, addresses) => {
  const stand = new FloatingStand({ packages: [packageOf('web', V4)] }, foreignFirst()).start();
  if (isServed) stand.grant({ web: 5 });
  stand.pass(3000);
  expect(has(stand.kernel).sort()).toEqual(addresses);
  expect(defaultRoute(stand.kernel)).toMatchObject({ gateway: '10.77.0.254' });
  const order = stand.orders.filter((each) => /promote|set-sysctl eth0|delete-address/.test(each));
  expect(order.at(-1)).toBe(`delete-address eth0 ${V4}`);
  stand.mandate.mayGo = true;
  stand.give({ kind: 'stop-asked', how: 'stop' });
  stand.pass(2000);
  expect(stand.exited).toBe(0);
  expect(has(stand.kernel).sort()).toEqual(['10.77.0.1/24', '10.77.0.5/24']);
  expect(defaultRoute(stand.kernel)).toBeDefined();
  expect(stand.kernel.nics['eth0']!.settings[PROMOTE]).toBe('0');
});

it('one that baton prolongs where it stands ends alone, too, should no daemon come back', () => {
  const stand = new FloatingStand({ packages: [packageOf('web', `${V4}/24`)] }, foreignFirst()).start();
  stand.grant({ web: 5 });
  stand.pass(1000);
  expect(has(stand.kernel)).toContain(`${V4}/24`);
  expect(stand.kernel.nics['eth0']!.settings[PROMOTE]).toBe('1');
});

it('a NIC on which nothing stands behind a floating address keeps its setting', () => {
  const kernel = ordinaryKernel();
  kernel.nics['eth0']!.settings[PROMOTE] = '0';
  const stand = new FloatingStand({}, kernel).start();
  stand.grant({ web: 5 });
  stand.pass(1000);
  stand.halt();
  expect(stand.kernel.nics['eth0']!.settings[PROMOTE]).toBe('0');
});
