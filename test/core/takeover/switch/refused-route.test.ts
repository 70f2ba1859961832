import { describe, expect, it } from 'vitest';
import type { Route } from '../../../src/input.js';
import { startState } from '../../../src/takeover/state.js';
import { ordinaryKernel, SETTINGS_AT_BOOT, Stand } from '../stand.js';

const ALL = ['10.77.0.1', '10.77.0.5', 'fd77::1'];
const COMMON = { family: 4, table: 254, protocol: 4, scope: 0, type: 1, tos: 0, flags: 0 } as const;

/** Two nets with a standby each, and a default route over both. */
function twoWays(): Stand {
  const kernel = ordinaryKernel();
  kernel.addNic('eth3', 9, { ...SETTINGS_AT_BOOT });
  const lan = { family: 4, local: '10.88.0.1', prefixLength: 24, scope: 0, flags: 0 } as const;
  kernel.apply({ do: 'add-address', nic: 'eth2', address: lan });
  const leg = (nic: string, gateway: string): NonNullable<Route['nextHops']>[number] => ({
    nic,
    gateway,
    flags: 0,
    hops: 0,
  });
  const nextHops = [leg('eth0', '10.77.0.254'), leg('eth2', '10.88.0.254')];
  kernel.apply({ do: 'append-route', route: { ...COMMON, destination: '0.0.0.0/0', nic: 'eth0', nextHops } });
  const stand = new Stand(kernel, { standby: ['eth1', 'eth2', 'eth3'] });
  stand.health('eth3', 'up');
  const net = { net: 'public', primary: 'eth0', standby: ['eth1'] };
  const addresses = (address: string) => [{ family: 4 as const, address, prefixLength: 24 }];
  stand.world.self.nets.splice(
    0,
    1,
    { ...net, addresses: addresses('10.77.0.1') },
    { net: 'lan', primary: 'eth2', standby: ['eth3'], addresses: addresses('10.88.0.1') },
  );
  stand.world.cluster.nets.push({ ...stand.world.cluster.nets[0]!, name: 'lan' });
  stand.state = startState(stand.world, stand.now);
  return stand.start();
}

/** Its standby takes every route but the default one of IPv4. */
function refusing(): Stand {
  const stand = new Stand().start();
  stand.refuses = (step) =>
    'route' in step && step.do !== 'delete-route' && step.route.nic === 'eth1' && step.route.metric === 100;
  return stand;
}

function default4({ kernel }: Stand): string[] {
  return kernel.routes.flatMap((x) => (x.destination === '0.0.0.0/0' ? x.nic : []));
}

function both(stand: Stand, carrier: boolean): void {
  for (const nic of ['eth0', 'eth2']) {
    stand.kernel.nics[nic]!.carrier = carrier;
    if (carrier) stand.health(nic, 'up');
    else stand.health(nic, 'down', 'carrier');
  }
  stand.observe();
}

function ways({ kernel }: Stand): string[] {
  return kernel.routes
    .filter((x) => x.nextHops)
    .map((x) => x.nextHops!.map(({ nic, gateway }) => `${gateway} ${nic}`).join(', '));
}

describe('a route that the kernel refuses', () => {
  it('over two nets that move together: both get there, and back, and so does the route', () => {
    const stand = twoWays();
    const before = ways(stand);
    stand.pass(10_000);
    both(stand, false);
    stand.pass(100);
    expect([stand.addresses('eth1'), stand.addresses('eth3')]).toEqual([ALL, ['10.88.0.1']]);
    expect(ways(stand)).toEqual(['10.77.0.254 eth1, 10.88.0.254 eth3']);
    stand.pass(10_000);
    both(stand, true);
    stand.pass(100);
    expect([stand.addresses('eth0'), stand.addresses('eth2')]).toEqual([ALL, ['10.88.0.1']]);
    expect(ways(stand)).toEqual(before);
    expect(stand.state.alarms).toEqual({});
  });

  it('holds up nothing else, is named, and is back with the primary, also over a restart', () => {
    const stand = refusing();
    stand.carrier('eth0', false);
    stand.pass(100);
    expect(stand.addresses('eth1')).toEqual(ALL);
    expect(Object.values(stand.state.alarms)).toMatchObject([
      { what: 'switch-failed', text: 'public on eth1 lacks the route 0.0.0.0/0 (EPERM Operation not permitted)' },
    ]);
    stand.pass(10_000);
    expect(stand.events('switch-failed')).toHaveLength(1);
    stand.give({ kind: 'stop-asked', how: 'restart' });
    stand.start().pass(10_000);
    stand.carrier('eth0', true);
    expect(stand.addresses('eth0')).toEqual(ALL);
    expect(default4(stand)).toEqual(['eth0']);
    expect(stand.state.alarms).toEqual({});
  });

  it('is tried again by itself', () => {
    const stand = refusing();
    stand.carrier('eth0', false);
    stand.pass(31_000);
    expect(stand.events('switch-failed')).toEqual(['switch-failed carrier', 'switch-failed refused-before']);
    stand.refuses = () => false;
    stand.pass(61_000);
    expect(default4(stand)).toEqual(['eth1']);
    expect(stand.state.alarms).toEqual({});
  });

  it('is no loss to a net that need not move: it stays on the standby with all its routes', () => {
    const stand = new Stand().start();
    stand.carrier('eth0', false);
    stand.pass(10_000);
    stand.refuses = (step) =>
      'route' in step && step.do !== 'delete-route' && step.route.nic === 'eth0' && step.route.metric === 100;
    stand.carrier('eth0', true);
    stand.pass(60_000);
    expect([stand.addresses('eth1'), default4(stand)]).toEqual([ALL, ['eth1']]);
    stand.refuses = () => false;
    stand.pass(3_600_000);
    expect([stand.addresses('eth0'), default4(stand)]).toEqual([ALL, ['eth0']]);
  });

  it('is named no longer once somebody else put it there', () => {
    const stand = refusing();
    stand.carrier('eth0', false);
    stand.pass(10_000);
    const route = stand.state.nets['public']!.portfolio.routes.find(({ metric }) => metric === 100)!;
    stand.kernel.apply({ do: 'append-route', route: { ...route, nic: 'eth1' } });
    stand.observe();
    stand.pass(61_000);
    expect(stand.state.alarms).toEqual({});
  });

  it('holds up an operator once', () => {
    const stand = refusing();
    expect(stand.ask({ ask: 'link-switch', net: 'public' })).toMatchObject({
      ok: false,
      text: expect.stringContaining('ask again') as string,
    });
    expect(stand.ask({ ask: 'link-switch', net: 'public' })).toMatchObject({ ok: true });
  });

  it('is one of many on a NIC that takes none: that one is not fit', () => {
    const stand = new Stand(ordinaryKernel(), { standby: ['eth1', 'eth2'] });
    for (let i = 0; i < 20; i++) {
      const route = { ...COMMON, destination: `10.9.${i}.0/24`, gateway: '10.77.0.254', nic: 'eth0' };
      stand.kernel.apply({ do: 'append-route', route });
    }
    stand.start();
    stand.refuses = (step) => step.do.endsWith('-route') && 'route' in step && step.route.nic === 'eth1';
    stand.carrier('eth0', false);
    expect(stand.addresses('eth2')).toEqual(ALL);
    expect(stand.state.alarms).toEqual({});
  });
});
