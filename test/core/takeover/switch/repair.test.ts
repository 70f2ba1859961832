import { describe, expect, it } from 'vitest';
import { PACKAGE_ROUTE_PROTOCOL } from '../../../../src/base/configured/routed.js';
import type { KernelNetworkChange } from '../../../../src/core/action.js';
import { TakeoverBench } from '../bench.js';

const ALL = ['10.77.0.1', '10.77.0.5', 'fd77::1'];

/** Applies the steps as another program would, and delivers the resulting host observation. */
function changeExternally(bench: TakeoverBench, ...steps: KernelNetworkChange[]): void {
  for (const step of steps) bench.kernel.apply(step);
  bench.observe();
}

function address(bench: TakeoverBench, local: string, nic = 'eth0'): KernelNetworkChange & { do: 'delete-address' } {
  const found = bench.kernel.nics[nic]!.addresses.find((x) => x.local === local)!;
  return { do: 'delete-address', nic, address: found };
}

function routes(bench: TakeoverBench): string[] {
  return bench.kernel.routes.map((x) => `${x.destination} ${x.gateway ?? ''} ${x.nic}`).sort();
}

describe('repairing the interface configuration', () => {
  it('a repair does not write a recorded MAC address over the one that the active interface has learned since', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    const [gateway] = bench.kernel.nics['eth1']!.neighbours;
    gateway!.mac = '02:00:00:00:01:fe';
    changeExternally(bench, address(bench, '10.77.0.1', 'eth1'));
    bench.pass(1000);
    expect(bench.addresses('eth1')).toContain('10.77.0.1');
    expect(bench.kernel.nics['eth1']!.neighbours).toMatchObject([{ mac: '02:00:00:00:01:fe' }]);
  });

  it('a configured address that was removed is restored after 300 ms, along with the routes that were lost with it', () => {
    const bench = new TakeoverBench().start();
    const before = routes(bench);
    changeExternally(bench, address(bench, '10.77.0.1'));
    bench.pass(300);
    expect(bench.addresses('eth0')).toContain('10.77.0.1');
    expect(routes(bench)).toEqual(expect.arrayContaining(before.filter((x) => !x.startsWith('10.9'))));
    expect(bench.events('mended', 'announced').slice(2)).toEqual([
      'mended removed-by-other',
      'announced removed-by-other',
    ]);
  });

  it.each(['eth0', 'eth1'])('no program is blamed for the address that %s lost while IPv6 was disabled', (nic) => {
    const bench = new TakeoverBench().start();
    if (nic === 'eth1') bench.carrier('eth0', false);
    const { settings } = bench.kernel.nics[nic]!;
    settings['ipv6/conf/{nic}/disable_ipv6'] = '1';
    changeExternally(bench, address(bench, 'fd77::1', nic));
    bench.pass(5000);
    settings['ipv6/conf/{nic}/disable_ipv6'] = '0';
    bench.observe();
    bench.pass(5000);
    changeExternally(bench, address(bench, 'fd77::1', nic));
    bench.pass(5000);
    expect(bench.events('mended')).toEqual(['mended ipv6-enabled', 'mended removed-by-other']);
  });

  it('the administrator may remove an address that is not configured in baton and was never moved', () => {
    const bench = new TakeoverBench().start();
    changeExternally(bench, address(bench, '10.77.0.5'));
    bench.pass(5000);
    expect(bench.addresses('eth0')).toEqual(['10.77.0.1', 'fd77::1']);
    expect(bench.events('mended')).toEqual([]);
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', 'fd77::1']);
  });

  it('the route of a package moves in an interface failover, and is not restored after the package stops', () => {
    const bench = new TakeoverBench().start();
    const nics = () =>
      bench.kernel.routes.filter(({ protocol }) => protocol === PACKAGE_ROUTE_PROTOCOL).map(({ nic }) => nic);
    const usual = bench.kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!;
    bench.kernel.routes.push({ ...usual, destination: '10.99.0.0/16', protocol: PACKAGE_ROUTE_PROTOCOL });
    bench.observe();
    bench.carrier('eth0', false);
    bench.pass(1000);
    expect(nics()).toEqual(['eth1']);
    bench.kernel.routes = bench.kernel.routes.filter(({ protocol }) => protocol !== PACKAGE_ROUTE_PROTOCOL);
    bench.observe();
    bench.pass(5000);
    expect(nics()).toEqual([]);
  });

  it('an address that is not configured in baton is restored if it is removed after being moved to a standby', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    changeExternally(bench, address(bench, '10.77.0.5', 'eth1'));
    expect(bench.addresses('eth1')).toEqual(ALL);
  });

  it('addresses and routes that a network manager re-adds to the old NIC when its cable returns are removed', () => {
    const bench = new TakeoverBench().start();
    const taken = [address(bench, '10.77.0.1'), address(bench, 'fd77::1')];
    const gateway = bench.kernel.routes.find((x) => x.destination === '0.0.0.0/0')!;
    bench.carrier('eth0', false);
    const moved = routes(bench);
    bench.kernel.nics['eth0']!.carrier = true;
    bench.health('eth0', 'suspect', 'waiting');
    changeExternally(bench, ...taken.map((x): KernelNetworkChange => ({ ...x, do: 'add-address' })), {
      do: 'replace-route',
      route: gateway,
    });
    expect(bench.addresses('eth0')).toEqual([]);
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(routes(bench)).toEqual(moved);
    expect(bench.events('mended')).toEqual(['mended put-back-by-other']);
  });

  describe('a network manager that configures the primary while the network is on a standby', () => {
    const failedOver = () => {
      const bench = new TakeoverBench().start();
      const taken = address(bench, '10.77.0.1');
      bench.carrier('eth0', false);
      const replug = () => {
        bench.kernel.nics['eth0']!.carrier = true;
        bench.health('eth0', 'suspect', 'waiting');
      };
      const configure = () => changeExternally(bench, { ...taken, do: 'add-address' });
      return { bench, replug, configure };
    };

    it('raises no alarm if it acts only when the carrier returns, even in several steps', () => {
      const { bench, replug, configure } = failedOver();
      for (let flap = 0; flap < 3; flap++) {
        replug();
        for (let step = 0; step < 4; step++) {
          configure();
          expect(bench.addresses('eth0')).toEqual([]);
          bench.pass(50);
        }
        bench.carrier('eth0', false);
      }
      expect(bench.state.alarms).toEqual({});
    });

    it('raises the alarm if it continues', () => {
      const { bench, replug, configure } = failedOver();
      replug();
      for (let step = 0; step < 6; step++) {
        configure();
        bench.pass(400);
      }
      configure();
      configure();
      expect(Object.values(bench.state.alarms).map(({ text }) => text)).toEqual([
        'another program keeps changing 10.77.0.1/24 on eth1',
      ]);
    });

    it('does not make baton forget a route that it removes while the repair is delayed', () => {
      const { bench } = failedOver();
      const moved = routes(bench);
      for (let removal = 0; removal < 6; removal++) {
        const route = bench.kernel.routes.find(({ destination }) => destination === '0.0.0.0/0')!;
        changeExternally(bench, { do: 'delete-route', route });
        for (let second = 0; second < 10; second++) if (routes(bench).length < moved.length) bench.pass(1000);
        expect(routes(bench)).toEqual(moved);
      }
    });
  });

  it('interface failover uses the last good configuration if a network manager strips the NIC before its failure is detected', () => {
    const bench = new TakeoverBench().start();
    const before = routes(bench).map((x) => x.replace('eth0', 'eth1'));
    bench.kernel.nics['eth0']!.carrier = false;
    changeExternally(bench, address(bench, '10.77.0.5'), address(bench, '10.77.0.1'), address(bench, 'fd77::1'));
    bench.health('eth0', 'down', 'carrier');
    bench.pass(3);
    bench.handleInput({ kind: 'woke' });
    expect(bench.addresses('eth1')).toEqual(ALL);
    expect(routes(bench)).toEqual(expect.arrayContaining(before.filter((x) => !x.startsWith('fe80'))));
  });

  it('an address that a competing network manager keeps removing is restored three times without back-off, then with an alarm and growing delays', () => {
    const bench = new TakeoverBench().start();
    const at: number[] = [];
    for (let i = 0; i < 200; i++) {
      if (bench.addresses('eth0').includes('fd77::1')) changeExternally(bench, address(bench, 'fd77::1'));
      const { length } = bench.events('mended');
      bench.pass(100);
      if (bench.events('mended').length > length) at.push(bench.now - 10_000);
    }
    expect(at.slice(0, 3)).toEqual([300, 600, 900].map((x) => expect.closeTo(x, -2) as number));
    expect(at.length).toBeLessThan(9);
    expect(Object.values(bench.state.alarms).map((x) => x.what)).toEqual(['rival-manager']);
  });

  it('the alarm and back-off for a competing network manager are reset after a quiet period', () => {
    const bench = new TakeoverBench().start();
    for (let i = 0; i < 3; i++) {
      changeExternally(bench, address(bench, '10.77.0.1'));
      bench.pass(300);
    }
    expect(Object.values(bench.state.alarms).map((x) => x.what)).toEqual(['rival-manager']);
    bench.pass(120_000);
    expect(bench.state.alarms).toEqual({});
    changeExternally(bench, address(bench, '10.77.0.1'));
    bench.pass(300);
    expect(bench.addresses('eth0')).toContain('10.77.0.1');
  });

  it('addresses are not restored on a NIC without carrier', () => {
    const bench = new TakeoverBench().start();
    bench.kernel.nics['eth1']!.carrier = false;
    bench.health('eth1', 'down', 'carrier');
    bench.carrier('eth0', false);
    changeExternally(bench, address(bench, '10.77.0.1'));
    bench.pass(10_000);
    expect(bench.addresses('eth0')).not.toContain('10.77.0.1');
    bench.carrier('eth0', true);
    bench.pass(3000);
    expect(bench.addresses('eth0')).toContain('10.77.0.1');
  });
});

describe('learning the interface configuration', () => {
  it('a newly added address is learned at once and moves in the next interface failover', () => {
    const bench = new TakeoverBench().start();
    changeExternally(bench, {
      do: 'add-address',
      nic: 'eth0',
      address: { family: 4, local: '10.77.0.9', prefixLength: 24, scope: 0, flags: 0 },
    });
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toContain('10.77.0.9');
  });

  it('a route that somebody removed is forgotten only after it has stayed absent for a settling period', () => {
    const early = new TakeoverBench().start();
    const route = early.kernel.routes.find((x) => x.destination === '10.9.0.0/16')!;
    changeExternally(early, { do: 'delete-route', route });
    early.pass(900);
    early.carrier('eth0', false);
    expect(routes(early)).toContain('10.9.0.0/16 10.77.0.9 eth1');
    const late = new TakeoverBench().start();
    changeExternally(late, { do: 'delete-route', route });
    late.pass(1100);
    late.carrier('eth0', false);
    expect(routes(late).join()).not.toContain('10.9.0.0/16');
  });

  it('the settling period after which a removed route is forgotten does not run while the NIC is suspected of failing', () => {
    const bench = new TakeoverBench().start();
    const route = bench.kernel.routes.find((x) => x.destination === '10.9.0.0/16')!;
    changeExternally(bench, { do: 'delete-route', route });
    bench.pass(500);
    bench.health('eth0', 'suspect', 'missed');
    bench.handleInput({ kind: 'woke' });
    bench.pass(5000);
    bench.health('eth0', 'down', 'silent');
    bench.handleInput({ kind: 'woke' });
    expect(routes(bench)).toContain('10.9.0.0/16 10.77.0.9 eth1');
  });

  it('routes of routing daemons, nexthop objects and stacked devices are logged as not moved', () => {
    const bench = new TakeoverBench();
    const common = { family: 4 as const, table: 254, scope: 253, type: 1, tos: 0, nic: 'eth0', flags: 0 };
    bench.kernel.apply({ do: 'append-route', route: { ...common, destination: '10.20.0.0/16', protocol: 12 } });
    bench.kernel.apply({
      do: 'append-route',
      route: { ...common, destination: '10.21.0.0/16', protocol: 4, nextHopId: 7 },
    });
    bench.kernel.nics['eth0']!.children.push('eth0.100');
    bench.start();
    expect(bench.journal.find((x) => x.event === 'not-moved')?.evidence).toEqual({
      what: [
        'device eth0.100 on top of it',
        'route 10.20.0.0/16 (routing daemon (bird))',
        'route 10.21.0.0/16 (nexthop object)',
      ],
    });
    bench.carrier('eth0', false);
    expect(bench.done.filter((x) => 'route' in x && /^10\.2[01]/.test(x.route.destination))).toEqual([]);
  });

  it('only a few of many unmovable routes are logged, and not again when only their number changes', () => {
    const bench = new TakeoverBench();
    const learn = (i: number): void =>
      bench.kernel.apply({
        do: 'append-route',
        route: {
          family: 4,
          table: 254,
          scope: 253,
          type: 1,
          tos: 0,
          nic: 'eth0',
          flags: 0,
          destination: `10.20.${i}.0/24`,
          protocol: 12,
        },
      });
    for (let i = 0; i < 100; i++) learn(i);
    bench.start();
    learn(100);
    bench.observe();
    const logged = bench.journal.filter((x) => x.event === 'not-moved').map((x) => x.evidence?.['what']);
    const named = [0, 1, 2, 3, 4].map((i) => `10.20.${i}.0/24`).join(', ');
    expect(logged).toEqual([[`route ${named} and at least 95 more (routing daemon (bird))`]]);
  });

  it('addresses move with their remaining lifetime, and expired addresses do not move', () => {
    const bench = new TakeoverBench();
    const dynamic = {
      family: 6 as const,
      local: 'fd77::dd',
      prefixLength: 64,
      scope: 0,
      flags: 0x02,
      validS: 100,
      preferredS: 50,
    };
    bench.kernel.apply({ do: 'add-address', nic: 'eth0', address: dynamic });
    bench.kernel.apply({
      do: 'add-address',
      nic: 'eth0',
      address: { ...dynamic, local: 'fd77::de', validS: 20, preferredS: 10 },
    });
    bench.start();
    bench.pass(30_000);
    bench.idle = false;
    bench.health('eth0', 'down', 'silent');
    bench.handleInput({ kind: 'woke' });
    const added = bench.waiting[0]!.steps.filter((x) => x.do === 'add-address' && x.nic === 'eth1');
    expect(
      added.map((x) => x.do === 'add-address' && [x.address.local, x.address.validS, x.address.preferredS]),
    ).toEqual(expect.arrayContaining([['fd77::dd', 70, 20]]));
    expect(JSON.stringify(added)).not.toContain('fd77::de');
  });
});
