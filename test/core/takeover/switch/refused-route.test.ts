import { describe, expect, it } from 'vitest';
import type { Route } from '../../../../src/core/input.js';
import { initialTakeoverState } from '../../../../src/core/takeover/state.js';
import { makeTypicalKernel, SETTINGS_AT_BOOT, TakeoverBench } from '../bench.js';

const ALL = ['10.77.0.1', '10.77.0.5', 'fd77::1'];
const COMMON = { family: 4, table: 254, protocol: 4, scope: 0, type: 1, tos: 0, flags: 0 } as const;

/** Returns a bench with two networks that have one standby each, and a multipath default route over both. */
function benchWithMultipath(): TakeoverBench {
  const kernel = makeTypicalKernel();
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
  const bench = new TakeoverBench(kernel, { standby: ['eth1', 'eth2', 'eth3'] });
  bench.health('eth3', 'up');
  const net = { net: 'public', primary: 'eth0', standby: ['eth1'] };
  const addresses = (address: string) => [{ family: 4 as const, address, prefixLength: 24 }];
  bench.env.self.nets.splice(
    0,
    1,
    { ...net, addresses: addresses('10.77.0.1') },
    { net: 'lan', primary: 'eth2', standby: ['eth3'], addresses: addresses('10.88.0.1') },
  );
  bench.env.cluster.nets.push({ ...bench.env.cluster.nets[0]!, name: 'lan' });
  bench.state = initialTakeoverState(bench.env, bench.now);
  return bench.start();
}

/** Returns a bench whose standby accepts every route except the IPv4 default route. */
function refusing(): TakeoverBench {
  const bench = new TakeoverBench().start();
  bench.refuses = (step) =>
    'route' in step && step.do !== 'delete-route' && step.route.nic === 'eth1' && step.route.metric === 100;
  return bench;
}

function default4({ kernel }: TakeoverBench): string[] {
  return kernel.routes.flatMap((x) => (x.destination === '0.0.0.0/0' ? x.nic : []));
}

function both(bench: TakeoverBench, carrier: boolean): void {
  for (const nic of ['eth0', 'eth2']) {
    bench.kernel.nics[nic]!.carrier = carrier;
    if (carrier) bench.health(nic, 'up');
    else bench.health(nic, 'down', 'carrier');
  }
  bench.observe();
}

function multipathRoutes({ kernel }: TakeoverBench): string[] {
  return kernel.routes
    .filter((x) => x.nextHops)
    .map((x) => x.nextHops!.map(({ nic, gateway }) => `${gateway} ${nic}`).join(', '));
}

describe('a route that the kernel refuses', () => {
  it('a multipath route over two networks follows when both fail over together, and when both fail back', () => {
    const bench = benchWithMultipath();
    const before = multipathRoutes(bench);
    bench.pass(10_000);
    both(bench, false);
    bench.pass(100);
    expect([bench.addresses('eth1'), bench.addresses('eth3')]).toEqual([ALL, ['10.88.0.1']]);
    expect(multipathRoutes(bench)).toEqual(['10.77.0.254 eth1, 10.88.0.254 eth3']);
    bench.pass(10_000);
    both(bench, true);
    bench.pass(100);
    expect([bench.addresses('eth0'), bench.addresses('eth2')]).toEqual([ALL, ['10.88.0.1']]);
    expect(multipathRoutes(bench)).toEqual(before);
    expect(bench.state.alarms).toEqual({});
  });

  it('a route that the kernel refuses does not block the interface failover, is named in an alarm, and returns on failback, even across a restart', () => {
    const bench = refusing();
    bench.carrier('eth0', false);
    bench.pass(100);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(Object.values(bench.state.alarms)).toMatchObject([
      {
        what: 'switch-failed',
        text: 'the addresses of network public are now on eth1, but the kernel refused the route 0.0.0.0/0 (EPERM Operation not permitted)',
      },
    ]);
    bench.pass(10_000);
    expect(bench.events('switch-failed')).toHaveLength(1);
    bench.handleInput({ kind: 'stop-asked', how: 'restart' });
    bench.start().pass(10_000);
    bench.carrier('eth0', true);
    expect(bench.addresses('eth0')).toEqual(ALL);
    expect(default4(bench)).toEqual(['eth0']);
    expect(bench.state.alarms).toEqual({});
  });

  it('a route that the kernel refused during an interface failover is retried automatically', () => {
    const bench = refusing();
    bench.carrier('eth0', false);
    bench.pass(31_000);
    expect(bench.events('switch-failed')).toEqual(['switch-failed carrier', 'switch-failed refused-before']);
    bench.refuses = () => false;
    bench.pass(61_000);
    expect(default4(bench)).toEqual(['eth1']);
    expect(bench.state.alarms).toEqual({});
  });

  it('a failback is postponed while the kernel refuses a route on the primary NIC, so all routes stay on the standby NIC', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    bench.pass(10_000);
    bench.refuses = (step) =>
      'route' in step && step.do !== 'delete-route' && step.route.nic === 'eth0' && step.route.metric === 100;
    bench.carrier('eth0', true);
    bench.pass(60_000);
    expect([bench.addresses('eth1'), default4(bench)]).toEqual([ALL, ['eth1']]);
    bench.refuses = () => false;
    bench.pass(3_600_000);
    expect([bench.addresses('eth0'), default4(bench)]).toEqual([ALL, ['eth0']]);
  });

  it('the alarm for a refused route clears once somebody else adds the route', () => {
    const bench = refusing();
    bench.carrier('eth0', false);
    bench.pass(10_000);
    const route = bench.state.nets['public']!.nicConfig.routes.find(({ metric }) => metric === 100)!;
    bench.kernel.apply({ do: 'append-route', route: { ...route, nic: 'eth1' } });
    bench.observe();
    bench.pass(61_000);
    expect(bench.state.alarms).toEqual({});
  });

  it('a refused route makes a manual link switch fail once, and the repeated request succeeds', () => {
    const bench = refusing();
    expect(bench.ask({ ask: 'link-switch', net: 'public' })).toMatchObject({
      ok: false,
      text: expect.stringContaining('Repeat the command') as string,
    });
    expect(bench.ask({ ask: 'link-switch', net: 'public' })).toMatchObject({ ok: true });
  });

  it('a standby NIC on which the kernel refuses all of many routes is skipped in favor of the next one', () => {
    const bench = new TakeoverBench(makeTypicalKernel(), { standby: ['eth1', 'eth2'] });
    for (let i = 0; i < 20; i++) {
      const route = { ...COMMON, destination: `10.9.${i}.0/24`, gateway: '10.77.0.254', nic: 'eth0' };
      bench.kernel.apply({ do: 'append-route', route });
    }
    bench.start();
    bench.refuses = (step) => step.do.endsWith('-route') && 'route' in step && step.route.nic === 'eth1';
    bench.carrier('eth0', false);
    expect(bench.addresses('eth2')).toEqual(ALL);
    expect(bench.state.alarms).toEqual({});
  });
});
