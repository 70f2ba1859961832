/** Virtual IPs on an interface from which a network manager or a DHCP client has removed the host's addresses. */

import { describe, expect, it } from 'vitest';
import type { Address } from '../../../../src/core/input.js';
import { SETTINGS_AT_BOOT } from '../bench.js';
import { ModelKernel } from '../model-kernel.js';
import { FLOATING_V4, FloatingBench, packageWithAddresses } from './floating-bench.js';

const LEASE: Address = { family: 4, local: '10.77.0.1', prefixLength: 24, scope: 0, flags: 0, validS: 3600 };

/** The node leases its address, and its standby is dead, so that nothing moves there. */
function serving(address: string, own = LEASE): FloatingBench {
  const kernel = new ModelKernel();
  for (const [i, nic] of ['eth0', 'eth1'].entries()) kernel.addNic(nic, i + 2, { ...SETTINGS_AT_BOOT });
  kernel.apply({ do: 'add-address', nic: 'eth0', address: own });
  const bench = new FloatingBench(
    { packages: [packageWithAddresses('web', address)], addresses: ['10.77.0.1/24'] },
    kernel,
  );
  bench.health('eth1', 'down', 'carrier');
  bench.start().grant({ web: 5 });
  bench.pass(1000);
  return bench;
}

const addressesOf = ({ kernel }: FloatingBench): string[] =>
  kernel.nics['eth0']!.addresses.filter(({ family }) => family === 4).map(
    ({ local, prefixLength }) => `${local}/${prefixLength}`,
  );

function setCarrier(bench: FloatingBench, hasCarrier: boolean): void {
  bench.kernel.nics['eth0']!.carrier = hasCarrier;
  if (hasCarrier) bench.health('eth0', 'up');
  else bench.health('eth0', 'down', 'carrier');
  bench.observe();
}

function clearInterface(bench: FloatingBench): void {
  for (const address of bench.kernel.nics['eth0']!.addresses.toReversed()) {
    bench.kernel.apply({ do: 'delete-address', nic: 'eth0', address });
  }
  bench.observe();
}

function addLease(bench: FloatingBench): void {
  bench.kernel.apply({ do: 'add-address', nic: 'eth0', address: LEASE });
  bench.observe();
}

describe('an interface that was cleared with its carrier', () => {
  function cleared(): FloatingBench {
    const bench = serving(FLOATING_V4);
    setCarrier(bench, false);
    bench.pass(6000);
    clearInterface(bench);
    bench.pass(60_000);
    return bench;
  }

  it('stays empty, and gets its virtual IP as soon as the manager has configured it', () => {
    const bench = cleared();
    setCarrier(bench, true);
    bench.pass(200);
    expect(addressesOf(bench)).toEqual([]);
    addLease(bench);
    expect(addressesOf(bench)).toEqual(['10.77.0.1/24', `${FLOATING_V4}/32`]);
  });

  it('gets its virtual IP soon after the carrier has returned, even if no manager configures it', () => {
    const bench = cleared();
    setCarrier(bench, true);
    bench.pass(1500);
    expect(addressesOf(bench)).toContain(`${FLOATING_V4}/32`);
  });

  it('stays empty across a restart of batond', () => {
    const bench = cleared();
    bench.start().grant({ web: 6 });
    bench.pass(10_000);
    expect(addressesOf(bench)).toEqual([]);
  });

  it('gets its static address only a second after the carrier, if batond restarted before it was cleared', () => {
    const bench = serving(FLOATING_V4, { family: 4, local: '10.77.0.1', prefixLength: 24, scope: 0, flags: 0 });
    setCarrier(bench, false);
    bench.start();
    bench.pass(2000);
    clearInterface(bench);
    bench.pass(10_000);
    setCarrier(bench, true);
    bench.pass(200);
    expect(addressesOf(bench)).toEqual([]);
    bench.pass(1500);
    expect(addressesOf(bench)).toContain('10.77.0.1/24');
  });
});

it('a virtual IP that is removed from an interface with a carrier returns at once', () => {
  const bench = serving(FLOATING_V4);
  const address = bench.kernel.nics['eth0']!.addresses.at(-1)!;
  bench.kernel.apply({ do: 'delete-address', nic: 'eth0', address });
  bench.observe();
  expect(addressesOf(bench)).toEqual(['10.77.0.1/24', `${FLOATING_V4}/32`]);
});

it.each([0, 3000, 8500])(
  'a carrier that is lost after %d ms delays the renewal, and the virtual IP stays',
  (afterMs) => {
    const bench = serving(FLOATING_V4);
    const renewals = (): number =>
      bench.orders.filter((order) => order.includes(FLOATING_V4) && !order.includes('gate')).length;
    bench.pass(afterMs);
    setCarrier(bench, false);
    const before = renewals();
    bench.pass(9900);
    expect(renewals()).toBe(before);
    bench.pass(11_000);
    expect(renewals()).toBeGreaterThan(before);
  },
);

it('a virtual IP is a single address while the lease of its subnet is gone, so that the lease gets the route', () => {
  const bench = serving(`${FLOATING_V4}/24`);
  expect(addressesOf(bench)).toEqual(['10.77.0.1/24', `${FLOATING_V4}/24`]);
  clearInterface(bench);
  bench.pass(5000);
  expect(addressesOf(bench)).toEqual([`${FLOATING_V4}/32`]);
  addLease(bench);
  bench.pass(1000);
  expect(addressesOf(bench)).toEqual(['10.77.0.1/24', `${FLOATING_V4}/24`]);
  expect(bench.kernel.routes.map(({ destination }) => destination)).toContain('10.77.0.0/24');
});

it('a package starts with a single address while the lease is gone', () => {
  const bench = serving(`${FLOATING_V4}/24`);
  bench.grant({});
  bench.pass(1000);
  clearInterface(bench);
  bench.grant({ web: 6 });
  bench.pass(1000);
  expect([addressesOf(bench), bench.env.jobs['web']!.state]).toEqual([[`${FLOATING_V4}/32`], 'running']);
});

it('the static routes stay when a virtual IP leaves as the last address of a leased interface', () => {
  const bench = serving(FLOATING_V4);
  clearInterface(bench);
  bench.pass(1000);
  const route = { family: 4, table: 254, protocol: 4, type: 1, tos: 0, nic: 'eth0', flags: 0, metric: 100 } as const;
  const routes = [
    { ...route, destination: '10.77.0.253/32', scope: 253 },
    { ...route, destination: '10.90.0.0/16', scope: 0, gateway: '10.77.0.253' },
  ];
  for (const it of routes) bench.kernel.apply({ do: 'append-route', route: it });
  bench.observe();
  bench.grant({});
  bench.pass(1000);
  expect(addressesOf(bench)).toEqual([]);
  expect(bench.kernel.routes.filter(({ family }) => family === 4)).toMatchObject(routes);
});
