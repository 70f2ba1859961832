import { describe, expect, it } from 'vitest';
import type { Route } from '../../../../src/core/input.js';
import { PROTOCOL_RA } from '../../../../src/core/io/advertised-gateway.js';
import { TakeoverBench } from '../bench.js';
import { FloatingBench, FLOATING_V4, packageWithAddresses } from '../floating/floating-bench.js';

type Bench = Pick<TakeoverBench, 'kernel'>;

function configuredRoutes(bench: Bench): string[] {
  return bench.kernel.routes
    .filter(({ protocol }) => protocol !== 2)
    .map(({ destination, gateway }) => `${destination} ${gateway ?? ''}`.trim())
    .sort();
}

/** Simulates `ip link set eth0 down`, which removes all routes of the NIC. */
function setDown(bench: Bench): void {
  const nic = bench.kernel.nics['eth0']!;
  nic.admin = nic.carrier = false;
  const gone = bench.kernel.routes.filter((route) => route.nic === 'eth0');
  for (const route of gone) bench.kernel.routes.splice(bench.kernel.routes.indexOf(route), 1);
  kernelsOwn.set(
    bench,
    gone.filter(({ protocol }) => protocol === 2),
  );
}

const kernelsOwn = new WeakMap<Bench, Route[]>();

/** Simulates `ip link set eth0 up`, which brings back only the kernel's own routes. */
function setUp(bench: Bench): void {
  const nic = bench.kernel.nics['eth0']!;
  nic.admin = nic.carrier = true;
  bench.kernel.routes.push(...(kernelsOwn.get(bench) ?? []));
}

const ALL = ['0.0.0.0/0 10.77.0.254', '10.9.0.0/16 10.77.0.9', '::/0 fd77::fe'];

describe('the only NIC of a network is set down and up', () => {
  const bounced = (seen: boolean, polled: 'blinked' | 'admin' | 'down' = 'blinked'): TakeoverBench => {
    const bench = new TakeoverBench(undefined, { standby: [], packageNodes: ['alpha'] }).start();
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

it.each([
  ['systemd-networkd', true],
  ['baton', false],
])('routes return if a virtual IP was promoted after a link loss, and %s adds the own address again', (_, isAdded) => {
  const bench = new FloatingBench({ packages: [packageWithAddresses('web', `${FLOATING_V4}/24`)] });
  const nic = bench.kernel.nics['eth0']!;
  nic.settings['ipv4/conf/{nic}/promote_secondaries'] = '1';
  bench.start().grant({ web: 5 });
  bench.pass(3000);
  const own = nic.addresses.filter(({ family, local }) => family === 4 && local !== FLOATING_V4);
  setDown(bench);
  setUp(bench);
  // networkd reacts to the loss of carrier only when the link is up again.
  for (const address of own) bench.kernel.apply({ do: 'delete-address', nic: 'eth0', address });
  for (const address of isAdded ? own : []) {
    bench.kernel.apply({ do: 'add-address', nic: 'eth0', address: { ...address, flags: 0 } });
  }
  expect(bench.kernel.routes.filter(({ family }) => family === 4)).toEqual([]);
  bench.handleInput({ kind: 'carrier-changed', nic: 'eth0', state: 'blinked' });
  bench.observe();
  bench.pass(5000);
  expect(configuredRoutes(bench)).toEqual(ALL);
  expect(nic.addresses.map(({ local }) => local)).toContain(FLOATING_V4);
  expect(bench.state.alarms).toEqual({});
});

it('a promoted virtual IP stays while the link has not been lost, because the routes would go with the last address', () => {
  const bench = new FloatingBench({ packages: [packageWithAddresses('web', `${FLOATING_V4}/24`)] }).start();
  const nic = bench.kernel.nics['eth0']!;
  nic.settings['ipv4/conf/{nic}/promote_secondaries'] = '1';
  bench.grant({ web: 5 });
  bench.pass(3000);
  for (const address of nic.addresses.filter(({ family, local }) => family === 4 && local !== FLOATING_V4)) {
    bench.kernel.apply({ do: 'delete-address', nic: 'eth0', address });
  }
  bench.observe();
  bench.pass(200);
  expect(nic.addresses.filter(({ family }) => family === 4)).toMatchObject([{ local: FLOATING_V4 }]);
  expect(configuredRoutes(bench)).toContain('0.0.0.0/0 10.77.0.254');
});

it.each([false, true])(
  'a routed network gets back the routes without which its ping targets are silent (restart while down: %s)',
  (restarts) => {
    const bench = new TakeoverBench(undefined, { standby: [], packageNodes: ['alpha'] });
    bench.env.cluster.nets[0]!.routed = true;
    bench.start().pass(3000);
    setDown(bench);
    bench.health('eth0', 'down', 'admin');
    if (restarts) bench.start();
    bench.observe();
    bench.pass(500);
    setUp(bench);
    bench.health('eth0', 'down', 'unreachable');
    bench.observe();
    bench.pass(20_000);
    expect(configuredRoutes(bench)).toEqual(ALL);
  },
);

describe('the routes change during the up delay of the active NIC, which then fails again', () => {
  const routeTo = (bench: Bench, destination: string): Route =>
    bench.kernel.routes.find((route) => route.destination === destination)!;

  const routesAfterFailover = (change: (bench: TakeoverBench) => void): string[] => {
    const bench = new TakeoverBench().start();
    bench.pass(3000);
    bench.health('eth0', 'suspect', 'waiting');
    change(bench);
    bench.observe();
    bench.pass(2000);
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toContain('10.77.0.1');
    const moved = bench.kernel.routes.filter(({ nic }) => nic === 'eth1');
    return configuredRoutes({ kernel: { routes: moved } } as Bench);
  };

  it('a replaced route moves in its new form', () => {
    const routes = routesAfterFailover((bench) => {
      const route = routeTo(bench, '0.0.0.0/0');
      bench.kernel.apply({ do: 'delete-route', route });
      bench.kernel.apply({ do: 'append-route', route: { ...route, gateway: '10.77.0.253' } });
    });
    expect(routes).toEqual(['0.0.0.0/0 10.77.0.253', ...ALL.slice(1)]);
  });

  it('a removed route is not forgotten, because the host may be configuring the NIC', () => {
    const routes = routesAfterFailover((bench) => {
      bench.kernel.apply({ do: 'delete-route', route: routeTo(bench, '0.0.0.0/0') });
    });
    expect(routes).toEqual(ALL);
  });

  it('a route that came and went is not recorded', () => {
    const routes = routesAfterFailover((bench) => {
      const route = { ...routeTo(bench, '10.9.0.0/16'), destination: '10.12.0.0/16' };
      bench.kernel.apply({ do: 'append-route', route });
      bench.observe();
      bench.kernel.apply({ do: 'delete-route', route });
    });
    expect(routes).toEqual(ALL);
  });
});

describe('a route is replaced while the active NIC has no link, and the standby returns first', () => {
  const returnStandby = (bench: TakeoverBench): void => {
    bench.observe();
    bench.pass(2000);
    bench.carrier('eth1', true);
    bench.pass(100);
  };

  const defaultRouteAfterFailover = (damage: (bench: TakeoverBench) => void): string | undefined => {
    const bench = new TakeoverBench().start();
    bench.pass(3000);
    bench.carrier('eth1', false);
    bench.carrier('eth0', false);
    const route = bench.kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!;
    route.gateway = '10.77.0.253';
    damage(bench);
    returnStandby(bench);
    return bench.kernel.routes.find(({ destination, nic }) => destination === '0.0.0.0/0' && nic === 'eth1')?.gateway;
  };

  it('it moves in its new form', () => {
    expect(defaultRouteAfterFailover(() => {})).toBe('10.77.0.253');
  });

  it('the removal of one next hop is no replacement, because the host may be clearing the NIC', () => {
    const bench = new TakeoverBench();
    const route = bench.kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!;
    delete route.gateway;
    route.nextHops = ['10.77.0.253', '10.77.0.254'].map((gateway) => ({ nic: 'eth0', gateway, hops: 0, flags: 0 }));
    bench.start().pass(3000);
    bench.carrier('eth1', false);
    bench.carrier('eth0', false);
    delete route.nextHops;
    route.gateway = '10.77.0.253';
    returnStandby(bench);
    const moved = bench.kernel.routes.find(({ destination, nic }) => destination === '0.0.0.0/0' && nic === 'eth1');
    expect(moved?.nextHops).toHaveLength(2);
  });

  it('a next hop that came and went is not recorded', () => {
    const bench = new TakeoverBench().start();
    bench.pass(3000);
    bench.carrier('eth1', false);
    bench.carrier('eth0', false);
    const route = bench.kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!;
    delete route.gateway;
    route.nextHops = ['10.77.0.254', '10.77.0.253'].map((gateway) => ({ nic: 'eth0', gateway, hops: 0, flags: 0 }));
    bench.observe();
    bench.pass(200);
    delete route.nextHops;
    route.gateway = '10.77.0.254';
    returnStandby(bench);
    const moved = bench.kernel.routes.filter(({ destination, nic }) => destination === '0.0.0.0/0' && nic === 'eth1');
    expect(moved.map(({ gateway }) => gateway)).toEqual(['10.77.0.254']);
  });

  it('a newly advertised router does not replace a static route that the host has removed', () => {
    const bench = new TakeoverBench();
    const route = bench.kernel.routes.find(({ destination }) => destination === '::/0')!;
    const staticGateway = route.gateway;
    bench.start().pass(3000);
    bench.carrier('eth1', false);
    bench.carrier('eth0', false);
    Object.assign(route, { protocol: PROTOCOL_RA, gateway: 'fe80::253', expiresS: 1800 });
    returnStandby(bench);
    const moved = bench.kernel.routes.filter(({ destination, nic }) => destination === '::/0' && nic === 'eth1');
    expect(moved.map(({ gateway }) => gateway)).toContain(staticGateway);
  });

  const ROUTE_TO_OTHER_SUBNET = {
    destination: '192.0.2.0/24',
    family: 4,
    table: 254,
    protocol: 4,
    scope: 253,
    type: 1,
    tos: 0,
    nic: 'eth0',
    flags: 0,
  } as const;

  it.each([
    { needs: 'a new on-link route', change: { gateway: '192.0.2.1' }, route: ROUTE_TO_OTHER_SUBNET },
    { needs: 'a new subnet', change: { gateway: '10.78.0.254' }, local: '10.78.0.1' },
    { needs: 'a new source address', change: { preferredSource: '10.77.0.7' }, local: '10.77.0.7' },
  ])('it moves in its recorded form if the new one needs $needs, which is not recorded', ({ change, route, local }) => {
    const addDependency = ({ kernel }: TakeoverBench) => {
      if (route) kernel.apply({ do: 'append-route', route });
      if (local) {
        kernel.apply({
          do: 'add-address',
          nic: 'eth0',
          address: { family: 4, local, prefixLength: 24, scope: 0, flags: 0 },
        });
      }
      Object.assign(
        kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!,
        change,
      );
    };
    expect(defaultRouteAfterFailover(addDependency)).toBe('10.77.0.254');
  });

  it('it moves in its recorded form if the NIC has also lost an address, with which the kernel alters routes', () => {
    const loseAddress = ({ kernel }: TakeoverBench) => kernel.nics['eth0']!.addresses.shift();
    expect(defaultRouteAfterFailover(loseAddress)).toBe('10.77.0.254');
  });
});
