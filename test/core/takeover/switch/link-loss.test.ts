import { describe, expect, it } from 'vitest';
import type { Route } from '../../../../src/core/input.js';
import { TakeoverBench } from '../bench.js';

function configuredRoutes(bench: TakeoverBench): string[] {
  return bench.kernel.routes
    .filter(({ protocol }) => protocol !== 2)
    .map(({ destination, gateway }) => `${destination} ${gateway ?? ''}`.trim())
    .sort();
}

/** Simulates `ip link set eth0 down`, which removes all routes of the NIC. */
function setDown(bench: TakeoverBench): void {
  const nic = bench.kernel.nics['eth0']!;
  nic.admin = nic.carrier = false;
  const gone = bench.kernel.routes.filter((route) => route.nic === 'eth0');
  for (const route of gone) bench.kernel.routes.splice(bench.kernel.routes.indexOf(route), 1);
  kernelsOwn.set(
    bench,
    gone.filter(({ protocol }) => protocol === 2),
  );
}

const kernelsOwn = new WeakMap<TakeoverBench, Route[]>();

/** Simulates `ip link set eth0 up`, which brings back only the kernel's own routes. */
function setUp(bench: TakeoverBench): void {
  const nic = bench.kernel.nics['eth0']!;
  nic.admin = nic.carrier = true;
  bench.kernel.routes.push(...(kernelsOwn.get(bench) ?? []));
}

const ALL = ['0.0.0.0/0 10.77.0.254', '10.9.0.0/16 10.77.0.9', '::/0 fd77::fe'];

describe('the only NIC of a network is set down and up', () => {
  const bounced = (seen: boolean, polled: 'blinked' | 'admin' | 'down' = 'blinked'): TakeoverBench => {
    const bench = new TakeoverBench(undefined, { standby: [] }).start();
    bench.pass(3000);
    setDown(bench);
    if (seen) {
      bench.health('eth0', 'down', 'admin');
      bench.observe();
      bench.pass(500);
    }
    setUp(bench);
    bench.health('eth0', 'up');
    if (!seen) bench.handleInput({ kind: 'carrier-changed', nic: 'eth0', state: polled });
    bench.observe();
    return bench;
  };

  it.each([true, false])(
    'routes lost when a NIC is set down and up are restored after one second (link seen down: %s)',
    (seen) => {
      const bench = bounced(seen);
      bench.pass(900);
      expect(configuredRoutes(bench)).toEqual([]);
      bench.pass(200);
      expect(configuredRoutes(bench)).toEqual(ALL);
      expect(bench.events('mended')).toEqual(['mended lost-with-link']);
    },
  );

  it.each(['admin', 'down'] as const)(
    'routes lost with a link are restored even if only the carrier poll saw the state "%s"',
    (polled) => {
      const bench = bounced(false, polled);
      bench.pass(1100);
      expect(configuredRoutes(bench)).toEqual(ALL);
    },
  );

  it('a route that a network script adds after the link returns is kept instead of the old one', () => {
    const bench = bounced(true);
    const common = { table: 254, protocol: 4, scope: 0, type: 1, tos: 0, nic: 'eth0', flags: 0 };
    const gateway = { family: 4, destination: '0.0.0.0/0', gateway: '10.77.0.253', metric: 100, ...common } as const;
    bench.kernel.apply({ do: 'append-route', route: gateway });
    bench.observe();
    bench.pass(5000);
    expect(configuredRoutes(bench)).toEqual(['0.0.0.0/0 10.77.0.253', ...ALL.slice(1)]);
  });

  it('after the routes are restored, a route that somebody deletes while the link is up stays deleted', () => {
    const bench = bounced(true);
    bench.pass(2000);
    const route = bench.kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!;
    bench.kernel.apply({ do: 'delete-route', route });
    bench.observe();
    bench.pass(5000);
    expect(configuredRoutes(bench)).toEqual(ALL.slice(1));
  });

  it('routes lost with a link are restored by the next run if the daemon exits before restoring them', () => {
    const bench = bounced(true);
    bench.start();
    bench.pass(100);
    expect(configuredRoutes(bench)).toEqual(ALL);
  });
});
