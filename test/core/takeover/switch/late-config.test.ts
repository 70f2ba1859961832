import { describe, expect, it } from 'vitest';
import type { Address, Route } from '../../../../src/core/input.js';
import { SETTINGS_AT_BOOT, TakeoverBench } from '../bench.js';
import { ModelKernel } from '../model-kernel.js';

const OWN: Address = { family: 4, local: '10.77.0.1', prefixLength: 24, scope: 0, flags: 0, label: 'eth0' };
const DEFAULT_ROUTE: Route = {
  family: 4,
  destination: '0.0.0.0/0',
  gateway: '10.77.0.254',
  nic: 'eth0',
  table: 254,
  protocol: 4,
  scope: 0,
  type: 1,
  tos: 0,
  flags: 0,
};

/** Simulates a boot in which eth0 has no cable at first and the host has not configured any address. */
function booted(): TakeoverBench {
  const kernel = new ModelKernel();
  for (const [i, nic] of ['eth0', 'eth1'].entries()) kernel.addNic(nic, i + 2, { ...SETTINGS_AT_BOOT });
  kernel.nics['eth0']!.carrier = false;
  const bench = new TakeoverBench(kernel, { addresses: ['10.77.0.1/24'] });
  bench.health('eth0', 'down', 'carrier');
  bench.start();
  bench.pass(3000);
  expect(bench.addresses('eth1')).toEqual(['10.77.0.1']);
  bench.kernel.nics['eth0']!.carrier = true;
  bench.health('eth0', 'suspect', 'waiting');
  bench.observe();
  return bench;
}

function defaultRouteNics(bench: TakeoverBench): string[] {
  return bench.kernel.routes.filter(({ destination }) => destination === '0.0.0.0/0').map(({ nic }) => nic);
}

describe('a primary that the host configures while the network is on a standby', () => {
  it('an address that the host adds late to the inactive primary NIC stays until its routes appear, which then move to the standby NIC and return on failback', () => {
    const bench = booted();
    bench.kernel.apply({ do: 'add-address', nic: 'eth0', address: OWN });
    bench.observe();
    bench.pass(1000);
    expect(bench.addresses('eth0')).toEqual(['10.77.0.1']);
    bench.kernel.apply({ do: 'append-route', route: DEFAULT_ROUTE });
    bench.observe();
    bench.pass(1100);
    expect(bench.addresses('eth0')).toEqual([]);
    expect(defaultRouteNics(bench)).toEqual(['eth1']);
    expect(bench.events('mended').at(-1)).toBe('mended configured-late');
    bench.health('eth0', 'up');
    bench.observe();
    bench.pass(60_000);
    expect(bench.addresses('eth0')).toEqual(['10.77.0.1']);
    expect(defaultRouteNics(bench)).toEqual(['eth0']);
  });

  it('an address that the host adds late to the inactive primary NIC is removed at once if that NIC is known to receive no frames', () => {
    const bench = booted();
    bench.health('eth0', 'down', 'silent');
    bench.kernel.apply({ do: 'add-address', nic: 'eth0', address: OWN });
    bench.observe();
    expect(bench.addresses('eth0')).toEqual([]);
  });

  it('a route added late to the primary NIC moves to the standby NIC at once if it needs no address there', () => {
    const bench = booted();
    bench.kernel.apply({ do: 'append-route', route: { ...DEFAULT_ROUTE, flags: 4 } });
    bench.observe();
    expect(defaultRouteNics(bench)).toEqual(['eth1']);
    expect(bench.events('mended').at(-1)).toBe('mended configured-late');
  });
});
