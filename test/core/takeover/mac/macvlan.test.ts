import { describe, expect, it } from 'vitest';
import { macvlanName } from '../../../../src/base/macvlan.js';
import type { NicObservation } from '../../../../src/core/input.js';
import type { HealthReason, NicHealth } from '../../../../src/core/status.js';
import type { TakeoverContext } from '../../../../src/core/takeover/context.js';
import { isMacUnusedOnOtherNics } from '../../../../src/core/takeover/mac/macvlan.js';
import { FloatingBench, packageWithAddresses, FLOATING_V4 } from '../floating/floating-bench.js';

const MAC = '02:00:5e:00:01:10';

const HELD = { family: 4, local: FLOATING_V4, prefixLength: 32, scope: 0, flags: 0 } as const;

/** Returns a bench in which the address is configured on its macvlan on top of eth0. */
function benchWithMacvlan(): { bench: FloatingBench; macvlan: string; host: Record<string, NicObservation> } {
  const web = packageWithAddresses('web', FLOATING_V4);
  for (const resource of web.resources) Object.assign(resource, { mac: MAC });
  const bench = new FloatingBench({ packages: [web] });
  bench.refuses = (step) => step.do === 'add-macvlan';
  bench.start();
  const macvlan = macvlanName('eth0', MAC);
  const host = bench.env.host as Record<string, NicObservation>;
  const below = host['eth0']!;
  host[macvlan] = { ...below, nic: macvlan, below: 'eth0', mac: MAC, addresses: [HELD] };
  bench.state.floating.macvlans[macvlan] = {
    isChanging: false,
    fresh: false,
    settled: below.ifindex,
    refusals: 0,
    retryAt: 0,
  };
  return { bench, macvlan, host };
}

describe('S8: a virtual MAC is tested on a NIC only while no other NIC can send with it', () => {
  it.each<[string, NicHealth, HealthReason | undefined, boolean]>([
    ['has lost its carrier but may regain it unnoticed', 'down', 'carrier', false],
    ['has regained its carrier before the kernel reports it', 'suspect', 'waiting', false],
    ['receives no frames', 'down', 'deaf', true],
    ['is healthy', 'up', undefined, true],
  ])(
    'a virtual MAC is not tested on another NIC until its address is removed from the old NIC, which %s',
    (_, health, reason, carrier) => {
      const { bench, macvlan, host } = benchWithMacvlan();
      bench.health('eth0', health, reason);
      const { env, state } = bench;
      host['eth0'] = { ...host['eth0']!, carrier };
      const turn = { env, state, verdict: (nic: string) => bench.verdicts[nic]! } as unknown as TakeoverContext;
      expect(isMacUnusedOnOtherNics(turn, MAC, macvlanName('eth1', MAC))).toBe(false);
      host[macvlan] = { ...host[macvlan]!, addresses: [] };
      expect(isMacUnusedOnOtherNics(turn, MAC, macvlanName('eth1', MAC))).toBe(true);
    },
  );

  it.each<[HealthReason, 'first' | 'last']>([
    ['carrier', 'first'],
    ['deaf', 'last'],
  ])(
    "an interface failover removes a macvlan's address first if the NIC lost its carrier, and last if it only stopped receiving (%s: removed %s)",
    (reason, when) => {
      const { bench, macvlan } = benchWithMacvlan();
      bench.netlinkWorkerIdle = false;
      bench.grant({ web: 5 });
      bench.orders.length = 0;
      bench.health('eth0', 'down', reason);
      bench.wake();
      const orders = bench.orders.filter((order) => !order.startsWith('gate'));
      expect(orders.length).toBeGreaterThan(2);
      expect(orders.at(when === 'first' ? 0 : -1)).toBe(`delete-address ${macvlan} ${FLOATING_V4}`);
    },
  );
});

describe('a macvlan in use', () => {
  const orders = (bench: FloatingBench): string[] => bench.orders.filter((order) => !order.startsWith('gate'));

  it('a macvlan is recreated when the name of its parent NIC has passed to another device', () => {
    const { bench, macvlan, host } = benchWithMacvlan();
    bench.netlinkWorkerIdle = false;
    bench.orders.length = 0;
    host[macvlan] = { ...host[macvlan]!, below: 'lan9', addresses: [] };
    bench.grant({ web: 5 });
    expect(orders(bench).slice(0, 2)).toEqual([`delete-macvlan ${macvlan} `, `add-macvlan ${macvlan} `]);
  });

  it('a macvlan in use is brought up again at once if somebody sets it down', () => {
    const { bench, macvlan, host } = benchWithMacvlan();
    bench.grant({ web: 5 });
    bench.pass(5000);
    bench.netlinkWorkerIdle = false;
    bench.orders.length = 0;
    host[macvlan] = { ...host[macvlan]!, admin: false };
    bench.state.floating.lookAt = bench.now;
    bench.wake();
    expect(orders(bench)[0]).toBe(`set-link ${macvlan} `);
  });
});

it.each<[string, string, boolean]>([
  ['stays while the macvlan is reconfigured', MAC, true],
  ['is removed if the macvlan has a different MAC', '02:00:5e:00:01:99', false],
])(
  'S13: after a restart, an address found on a macvlan is kept only if the MAC is right: it %s (seeds 208856, 209166)',
  (_, mac, stays) => {
    const { bench, macvlan, host } = benchWithMacvlan();
    host[macvlan] = { ...host[macvlan]!, mac };
    Object.assign(bench.state.floating.macvlans[macvlan]!, { settled: 0, change: 99 });
    bench.netlinkWorkerIdle = false;
    bench.orders.length = 0;
    bench.grant({ web: 5 });
    expect(!bench.orders.includes(`delete-address ${macvlan} ${FLOATING_V4}`)).toBe(stays);
  },
);
