import { describe, expect, it } from 'vitest';
import type { SavedNicFailoverState } from '../../../src/core/takeover/daemon-run/earlier-run.js';
import { sortedJson } from '../../../src/core/takeover/nic-config/identity.js';
import { initialTakeoverState } from '../../../src/core/takeover/state.js';
import { WorkerKilled, makeTypicalKernel, SETTINGS_AT_BOOT, TakeoverBench } from './bench.js';
import { ModelKernel } from './model-kernel.js';

const ALL = ['10.77.0.1', '10.77.0.5', 'fd77::1'];

/**
 * Returns the whole kernel state, except for the order of routes with different keys and for learned neighbor entries,
 * which are only a cache.
 */
function comparableState(kernel: ModelKernel): unknown {
  const cold = kernel.copy();
  for (const nic of Object.values(cold.nics)) nic.neighbours = nic.neighbours.filter((x) => x.state & 0x80);
  const { nics, routes } = cold.snapshot() as { nics: object; routes: object[] };
  return { nics, routes: routes.map((x) => sortedJson(x)).sort() };
}

function routesIgnoringNic(kernel: ModelKernel): string[] {
  return kernel.routes
    .filter((x) => x.destination !== 'fe80::/64')
    .map((x) => sortedJson({ ...x, nic: '*' }))
    .sort();
}

describe('first start', () => {
  it('the first start adopts the existing addresses and routes, and changes only sysctls', () => {
    const kernel = makeTypicalKernel();
    const before = kernel.copy();
    const bench = new TakeoverBench(kernel).start();
    bench.pass(10_000);
    expect(bench.done.every((step) => step.do === 'set-sysctl')).toBe(true);
    expect(routesIgnoringNic(kernel)).toEqual(routesIgnoringNic(before));
    expect(bench.events('adopted', 'settings')).toEqual(['adopted found', 'settings needed', 'settings needed']);
    expect(kernel.nics['eth0']!.settings).toEqual({
      ...SETTINGS_AT_BOOT,
      'ipv4/conf/{nic}/arp_ignore': '1',
      'ipv4/conf/{nic}/arp_announce': '2',
      'ipv4/conf/{nic}/rp_filter': '2',
      'ipv6/conf/{nic}/keep_addr_on_down': '1',
    });
    expect(kernel.nics['eth1']!.settings).toMatchObject({
      'ipv6/conf/{nic}/accept_ra': '0',
      'ipv6/conf/{nic}/autoconf': '0',
    });
  });

  it('the first start adds the configured addresses to a primary interface that lacks them', () => {
    const kernel = new ModelKernel();
    for (const [i, nic] of ['eth0', 'eth1'].entries()) kernel.addNic(nic, i + 2, {});
    const bench = new TakeoverBench(kernel).start();
    expect(bench.addresses('eth0')).toEqual(['10.77.0.1', 'fd77::1']);
    expect(bench.events('mended')).toEqual(['mended raised-at-start']);
    bench.pass(10_000);
    expect(Object.keys(bench.state.alarms)).toEqual([]);
  });

  it('the first start waits for links to come up, then adds the addresses to the standby NIC if the primary NIC is dead', () => {
    const kernel = new ModelKernel();
    for (const [i, nic] of ['eth0', 'eth1'].entries()) kernel.addNic(nic, i + 2, {});
    kernel.nics['eth0']!.carrier = false;
    const bench = new TakeoverBench(kernel);
    bench.health('eth0', 'down', 'carrier');
    bench.start();
    bench.pass(1000);
    expect(bench.done).toEqual([]);
    bench.pass(500);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', 'fd77::1']);
  });

  it('without a record of an earlier run, the daemon finds the interface that has the addresses', () => {
    const kernel = makeTypicalKernel();
    const first = new TakeoverBench(kernel).start();
    first.carrier('eth0', false);
    const bench = new TakeoverBench(kernel);
    bench.health('eth0', 'down', 'carrier');
    bench.start();
    expect(bench.state.nets['public']!.active).toBe('eth1');
    expect(bench.events('switch-started', 'mended')).toEqual([]);
  });
});

describe('restart', () => {
  it('a restart changes nothing: the next run adopts the addresses where they are and rejoins their multicast groups', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    const { length } = bench.done;
    bench.handleInput({ kind: 'stop-asked', how: 'restart' });
    expect(bench.exited).toBe(0);
    // Multicast group memberships end with the process that joined them.
    bench.kernel.nics['eth1']!.joined = [];
    bench.start();
    bench.pass(5000);
    expect(bench.state.nets['public']!.active).toBe('eth1');
    expect(bench.done.slice(length)).toEqual([{ do: 'join-group', nic: 'eth1', group: '239.1.2.3' }]);
    expect(bench.state.alarms).toEqual({});
    bench.carrier('eth0', true);
    expect(bench.addresses('eth0')).toEqual(ALL);
  });

  it('after a restart, addresses do not fail back until the primary has been verified again, because it may be silent', () => {
    for (const ending of [
      () => undefined,
      (bench: TakeoverBench) => bench.handleInput({ kind: 'stop-asked', how: 'stop' }),
    ]) {
      const bench = new TakeoverBench().start();
      bench.health('eth0', 'down', 'silent');
      bench.handleInput({ kind: 'woke' });
      bench.handleInput({ kind: 'stop-asked', how: 'restart' });
      // Every NIC with a carrier starts in this state.
      bench.health('eth0', 'up', 'unproven');
      bench.health('eth1', 'up', 'unproven');
      bench.start();
      ending(bench);
      bench.pass(4900);
      expect(bench.addresses('eth1')).toEqual(ALL);
      bench.health('eth1', 'up');
      bench.pass(60_000);
      expect(bench.addresses('eth1')).toEqual(ALL);
    }
  });

  it.each(['stop', 'restart'] as const)(
    'the files that record the previous run are left unchanged if a %s is requested before the daemon has first inspected the host',
    (how) => {
      const bench = new TakeoverBench().start();
      bench.carrier('eth0', false);
      const left = bench.run;
      bench.state = initialTakeoverState(bench.env, bench.now);
      bench.exited = null;
      bench.handleInput({
        kind: 'started',
        run: JSON.parse(JSON.stringify(left)) as { switch: unknown; ledger: unknown },
        durable: null,
        damaged: false,
        hostUpMs: 0,
      });
      bench.ask({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: '', forMs: 1000 });
      bench.handleInput({ kind: 'stop-asked', how });
      bench.pass(10_000);
      expect(bench.exited).toBe(how === 'stop' ? 1 : 0);
      expect(bench.run).toEqual(left);
    },
  );

  it('an expired interface lock stays expired after a restart', () => {
    const bench = new TakeoverBench().start();
    bench.ask({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: '', forMs: 60_000 });
    bench.pass(61_000);
    expect(bench.run.switch).toMatchObject({ locks: {} });
    bench.start();
    expect(bench.state.locks).toEqual({});
  });

  it('after a restart with primary and standby swapped, each interface has the sysctls of its new role', () => {
    const bench = new TakeoverBench().start();
    bench.handleInput({ kind: 'stop-asked', how: 'restart' });
    const next = new TakeoverBench(bench.kernel, { primary: 'eth1', standby: ['eth0'] });
    next.run = bench.run;
    next.start();
    const [old, fresh] = ['eth0', 'eth1'].map((nic) => bench.kernel.nics[nic]!.settings['ipv6/conf/{nic}/accept_ra']);
    expect([old, fresh]).toEqual(['0', '1']);
    next.pass(10_000);
    expect(bench.addresses('eth1')).toEqual(ALL);
    next.handleInput({ kind: 'stop-asked', how: 'stop' });
    next.pass(1000);
    expect(bench.kernel.nics['eth0']!.settings['ipv6/conf/{nic}/accept_ra']).toBe('1');
  });

  it('after a restart, addresses are removed from a standby NIC that is no longer in the configuration', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    bench.handleInput({ kind: 'stop-asked', how: 'restart' });
    expect(bench.addresses('eth1')).toEqual(ALL);
    bench.kernel.nics['eth0']!.carrier = true;
    const next = new TakeoverBench(bench.kernel, { standby: [] });
    next.run = bench.run;
    next.start();
    next.pass(1000);
    expect(bench.addresses('eth1')).toEqual([]);
    expect(bench.addresses('eth0')).toEqual(expect.arrayContaining(['10.77.0.1', 'fd77::1']));
  });

  it('an interface lock keeps its remaining time across a restart', () => {
    const bench = new TakeoverBench().start();
    bench.ask({ ask: 'link-lock', nic: 'eth1', owner: 'ann', reason: '', forMs: 60_000 });
    bench.pass(20_000);
    bench.handleInput({ kind: 'stop-asked', how: 'restart' });
    bench.start();
    bench.pass(39_000);
    expect(Object.keys(bench.state.locks)).toEqual(['eth1']);
    bench.pass(2000);
    expect(bench.state.locks).toEqual({});
  });
});

describe('stop', () => {
  it('stopping the daemon with a healthy primary NIC leaves the host exactly as it was before the start', () => {
    const kernel = makeTypicalKernel();
    const before = comparableState(kernel.copy());
    const bench = new TakeoverBench(kernel).start();
    bench.carrier('eth0', false);
    bench.pass(30_000);
    const told = bench.frames.length;
    bench.carrier('eth0', true, 'up', bench.now + 1e9);
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(1000);
    expect(bench.exited).toBe(0);
    expect(comparableState(kernel)).toEqual(before);
    expect(bench.frames.slice(told).filter((x) => x.nic === 'eth0').length).toBe(10);
  });

  it('stopping the daemon with an unhealthy primary NIC leaves addresses, routes and sysctls as they are', () => {
    const bench = new TakeoverBench().start();
    bench.carrier('eth0', false);
    const before = comparableState(bench.kernel);
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(1000);
    expect(bench.exited).toBe(0);
    expect(comparableState(bench.kernel)).toEqual(before);
  });

  it('a stopping daemon waits for a network change in progress, but only for a limited time', () => {
    const bench = new TakeoverBench().start();
    bench.idle = false;
    bench.carrier('eth0', false);
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(5000);
    expect(bench.exited).toBe(null);
    bench.pass(5000);
    expect(bench.exited).toBe(1);
  });

  it('stopping also restores sysctls whose change has not been observed yet (S6; seed 20418)', () => {
    const kernel = makeTypicalKernel();
    const before = comparableState(kernel.copy());
    const bench = new TakeoverBench(kernel);
    bench.idle = false;
    bench.start();
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.resumeWorker();
    bench.pass(1000);
    expect(bench.exited).toBe(0);
    expect(bench.done.some((step) => step.do === 'set-sysctl')).toBe(true);
    expect(comparableState(kernel)).toEqual(before);
  });

  it('stopping does not restore a sysctl that somebody else has changed in the meantime', () => {
    const bench = new TakeoverBench().start();
    bench.kernel.nics['eth0']!.settings['ipv4/conf/{nic}/rp_filter'] = '0';
    bench.observe();
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(1000);
    expect(bench.kernel.nics['eth0']!.settings).toEqual({ ...SETTINGS_AT_BOOT, 'ipv4/conf/{nic}/rp_filter': '0' });
  });
});

describe('crash', () => {
  /**
   * Kills the netlink worker after `count` steps of the change that `trigger` causes. Returns true if the change
   * finished first.
   */
  function kill(bench: TakeoverBench, count: number, trigger: () => void): boolean {
    bench.killAfter = count;
    try {
      trigger();
      return true;
    } catch (error) {
      if (!(error instanceof WorkerKilled)) throw error;
      return false;
    } finally {
      bench.killAfter = Infinity;
      for (const nic of Object.values(bench.kernel.nics)) nic.joined = [];
    }
  }

  it('after a crash at any step of an interface failover, the next run completes it', () => {
    const whole = new TakeoverBench().start();
    whole.carrier('eth0', false);
    for (let count = 0; count < 100; count++) {
      const bench = new TakeoverBench().start();
      const before = routesIgnoringNic(bench.kernel);
      const over = kill(bench, count, () => bench.carrier('eth0', false));
      bench.start();
      bench.pass(3000);
      expect(bench.addresses('eth0'), `killed after ${count}`).toEqual([]);
      expect(bench.addresses('eth1'), `killed after ${count}`).toEqual(ALL);
      expect(routesIgnoringNic(bench.kernel), `killed after ${count}`).toEqual(before);
      if (!over) expect(comparableState(bench.kernel), `killed after ${count}`).toEqual(comparableState(whole.kernel));
      if (over) return;
    }
    throw new Error('the switch never ends');
  });

  it('after a crash at any step of a failback, the addresses end up on the primary NIC if the standby NIC has died', () => {
    for (let count = 0; count < 100; count++) {
      const bench = new TakeoverBench().start();
      const before = routesIgnoringNic(bench.kernel);
      bench.carrier('eth0', false);
      const over = kill(bench, count, () => bench.carrier('eth0', true));
      bench.kernel.nics['eth1']!.carrier = false;
      bench.health('eth1', 'down', 'carrier');
      bench.start();
      bench.pass(3000);
      expect(bench.addresses('eth0'), `killed after ${count}`).toEqual(ALL);
      expect(bench.addresses('eth1'), `killed after ${count}`).toEqual([]);
      expect(routesIgnoringNic(bench.kernel), `killed after ${count}`).toEqual(before);
      if (over) return;
    }
    throw new Error('the switch back never ends');
  });

  it('after a crash at any step of an interface failover, the addresses return to the source if the target is gone', () => {
    for (let count = 0; count < 100; count++) {
      const bench = new TakeoverBench().start();
      const before = routesIgnoringNic(bench.kernel);
      const over = kill(bench, count, () => bench.carrier('eth0', false));
      if (over) return;
      bench.kernel.removeNic('eth1');
      bench.health('eth1', 'down', 'missing');
      bench.kernel.nics['eth0']!.carrier = true;
      bench.health('eth0', 'up');
      bench.start();
      bench.pass(3000);
      expect(bench.addresses('eth0'), `killed after ${count}`).toEqual(ALL);
      expect(routesIgnoringNic(bench.kernel), `killed after ${count}`).toEqual(before);
    }
    throw new Error('the switch never ends');
  });

  it('an interface failover completes after two crashes in a row, at any two steps', () => {
    for (let first = 0; first < 20; first += 3) {
      for (let second = 0; second < 20; second += 2) {
        const bench = new TakeoverBench().start();
        const before = routesIgnoringNic(bench.kernel);
        kill(bench, first, () => bench.carrier('eth0', false));
        kill(bench, second, () => bench.start());
        bench.start();
        bench.pass(3000);
        expect([bench.addresses('eth0'), bench.addresses('eth1')], `killed after ${first}, ${second}`).toEqual([
          [],
          ALL,
        ]);
        expect(routesIgnoringNic(bench.kernel)).toEqual(before);
      }
    }
  });

  it("after a crash, stopping with a healthy primary still leaves none of baton's changes behind", () => {
    const before = comparableState(makeTypicalKernel());
    for (let count = 0; count < 30; count++) {
      const bench = new TakeoverBench().start();
      kill(bench, count, () => bench.carrier('eth0', false));
      bench.start();
      bench.carrier('eth0', true);
      bench.pass(6000);
      bench.handleInput({ kind: 'stop-asked', how: 'stop' });
      bench.pass(1000);
      expect(comparableState(bench.kernel), `killed after ${count}`).toEqual(before);
    }
  });
});

describe('records of an earlier run', () => {
  it.each([
    ['is not an object', 'nonsense'],
    ['has another version', { version: 2 }],
    [
      'has a network without an interface configuration',
      {
        version: 1,
        cluster: 'shop',
        node: 'alpha',
        locks: {},
        nets: { public: { carrier: 'eth1', manual: false, plan: null } },
      },
    ],
    [
      'has a malformed address',
      {
        version: 1,
        cluster: 'shop',
        node: 'alpha',
        locks: {},
        nets: {
          public: {
            carrier: 'eth1',
            manual: false,
            plan: null,
            portfolio: { addresses: [{ family: 5 }], routes: [], neighbours: [], groups: [], at: 0 },
          },
        },
      },
    ],
  ])('the saved interface failover record (switch.json) is ignored if it %s', (_, left) => {
    const bench = new TakeoverBench();
    bench.run = { switch: left, ledger: null };
    bench.start();
    expect(bench.events('adopted')).toEqual(['adopted record-damaged', 'adopted found']);
    expect(bench.state.nets['public']!.active).toBe('eth0');
  });

  it('a damaged record of owned resources is ignored', () => {
    const bench = new TakeoverBench();
    bench.run = { switch: null, ledger: { addresses: [{ nic: 'eth0' }] } };
    bench.start();
    expect(bench.events('adopted')).toEqual(['adopted record-damaged', 'adopted found']);
  });

  it.each([
    ['cluster', (left: SavedNicFailoverState) => ({ ...left, cluster: 'other' }), 'record-of-other-node'],
    [
      'NIC',
      (left: SavedNicFailoverState) => ({ ...left, nets: { public: { ...left.nets['public'], carrier: 'lan7' } } }),
      'record-of-other-file',
    ],
  ])('the saved record of an earlier run is ignored if it names a different %s', (_, alter, cause) => {
    const first = new TakeoverBench().start();
    first.carrier('eth0', false);
    const bench = new TakeoverBench();
    bench.run = { switch: alter(first.run.switch as SavedNicFailoverState), ledger: null };
    bench.start();
    expect(bench.events('adopted')).toContain(`adopted ${cause}`);
    expect(bench.addresses('eth0')).toEqual(ALL);
  });
});

describe('an interface that was removed from the configuration', () => {
  function withoutStandby(): TakeoverBench {
    const first = new TakeoverBench().start();
    first.handleInput({ kind: 'stop-asked', how: 'restart' });
    const bench = new TakeoverBench(first.kernel, { standby: [] });
    bench.run = first.run;
    return bench.start();
  }

  function stop(bench: TakeoverBench): void {
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    bench.pass(1000);
  }

  it('a removed interface gets its sysctls back at once, except for arp_ignore, which is restored when the daemon stops', () => {
    const bench = withoutStandby();
    expect(bench.kernel.nics['eth1']!.settings).toEqual({ ...SETTINGS_AT_BOOT, 'ipv4/conf/{nic}/arp_ignore': '1' });
    stop(bench);
    expect(bench.kernel.nics['eth1']!.settings).toEqual(SETTINGS_AT_BOOT);
  });

  it('the sysctls of the other interfaces are restored even if the removed interface no longer exists', () => {
    const bench = withoutStandby();
    delete bench.kernel.nics['eth1'];
    stop(bench);
    expect(bench.kernel.nics['eth0']!.settings).toEqual(SETTINGS_AT_BOOT);
    expect(bench.state.ownedResources.settings).toEqual([]);
  });
});

describe('first start with a standby interface', () => {
  it('the IPv4 addresses are announced on the primary NIC once the standby NIC no longer answers ARP for them', () => {
    const bench = new TakeoverBench(makeTypicalKernel()).start();
    bench.pass(100);
    const told = bench.frames.filter((frame) => frame.nic === 'eth0');
    expect(told.length).toBeGreaterThan(0);
    expect(bench.frames.some((frame) => frame.nic === 'eth1')).toBe(false);
    expect(bench.events('announced')).toEqual(['announced settings', 'announced settings']);
  });
});
