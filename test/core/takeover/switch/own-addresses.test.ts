/** Tests which of the node's own addresses baton adds, and what it reports about the others. */

import { describe, expect, it } from 'vitest';
import type { Address } from '../../../../src/core/input.js';
import { gratuitousArpRequest } from '../../../../src/core/wire/arp.js';
import { unsolicitedAdvertisement } from '../../../../src/core/wire/ndp.js';
import { SETTINGS_AT_BOOT, TakeoverBench, type TakeoverBenchOptions } from '../bench.js';
import { ModelKernel } from '../model-kernel.js';

const STRANGER = '02:00:00:00:00:99';
const LEASE = { validS: 3600, preferredS: 3600 };

function address(text: string, more: Partial<Address> = {}): Address {
  const [local = '', length] = text.split('/');
  const family = local.includes(':') ? 6 : 4;
  return { family, local, prefixLength: Number(length), scope: 0, flags: 0, ...more };
}

function bootKernel(): ModelKernel {
  const kernel = new ModelKernel();
  for (const [i, nic] of ['eth0', 'eth1'].entries()) {
    kernel.addNic(nic, i + 2, { ...SETTINGS_AT_BOOT, 'ipv4/conf/{nic}/promote_secondaries': '0' });
  }
  return kernel;
}

/** Returns a node with the configured address `own`. `packageNodes` are the nodes of the cluster's one package, if any. */
function node(own: string, packageNodes: string[] | null, options: TakeoverBenchOptions = {}): TakeoverBench {
  return new TakeoverBench(bootKernel(), {
    addresses: [own],
    standby: [],
    ...(packageNodes && { packageNodes }),
    ...options,
  });
}

const add = (bench: TakeoverBench, it: Address): void =>
  bench.kernel.apply({ do: 'add-address', nic: 'eth0', address: it });

function strip(bench: TakeoverBench, nic = 'eth0'): void {
  for (const it of bench.kernel.observe(nic).addresses.filter(({ local }) => !local.startsWith('fe80'))) {
    bench.kernel.apply({ do: 'delete-address', nic, address: it });
  }
}

function claim(bench: TakeoverBench, local: string, mac = STRANGER): void {
  const bytes = local.includes(':') ? unsolicitedAdvertisement(mac, local, false) : gratuitousArpRequest(mac, local);
  bench.handleInput({ kind: 'frame-received', nic: 'eth0', bytes });
}

const alarms = (bench: TakeoverBench): string[] => Object.values(bench.state.alarms).map(({ what }) => what);
const added = (bench: TakeoverBench): string[] =>
  bench.done.flatMap((step) => (step.do === 'add-address' ? `${step.nic} ${step.address.local}` : []));

const ENDINGS: Record<string, (bench: TakeoverBench) => void> = {
  'while batond runs': (bench) => {
    strip(bench);
    bench.observe();
  },
  'with the link': (bench) => {
    bench.carrier('eth0', false);
    strip(bench);
    bench.observe();
    bench.carrier('eth0', true);
  },
  'while batond restarts without a link': (bench) => {
    bench.carrier('eth0', false);
    strip(bench);
    bench.start();
    bench.carrier('eth0', true);
  },
  'in a reboot': (bench) => {
    strip(bench);
    bench.run = {};
    bench.start();
  },
};

describe.each(['10.77.0.1/24', 'fd77::1/128', 'fd77::1/64'])('the address %s', (own) => {
  const { local } = address(own);

  it.each(Object.keys(ENDINGS))('is reported and not added if it was a lease that ended %s', (ending) => {
    const bench = node(own, ['alpha']);
    add(bench, address(own, LEASE));
    bench.start().pass(10_000);
    expect(alarms(bench)).toEqual([]);
    ENDINGS[ending]!(bench);
    bench.pass(10_000);
    expect([added(bench), alarms(bench)]).toEqual([[], ['address-missing']]);
    add(bench, address(own, LEASE));
    bench.observe();
    expect(alarms(bench)).toEqual([]);
  });

  it.each(Object.keys(ENDINGS))('is restored if it had become static and was lost %s', (ending) => {
    const bench = node(own, ['alpha']);
    bench.leased = [local];
    add(bench, address(own));
    bench.start().pass(10_000);
    ENDINGS[ending]!(bench);
    bench.pass(10_000);
    expect([bench.addresses('eth0'), alarms(bench)]).toEqual([[local], []]);
  });

  it.each(Object.keys(ENDINGS))('is only reported by a node that monitors links, if it was lost %s', (ending) => {
    const bench = node(own, null);
    add(bench, address(own));
    bench.start().pass(10_000);
    ENDINGS[ending]!(bench);
    bench.pass(10_000);
    expect(alarms(bench)).toEqual(['address-missing']);
    bench.handleInput({ kind: 'stop-asked', how: 'stop' });
    expect([bench.exited, bench.done]).toEqual([0, []]);
  });

  it.each([false, true])('is added at startup only if no other host answers a probe (answered: %s)', (isTaken) => {
    const bench = node(own, ['alpha'], { probes: true }).start();
    bench.pass(250);
    expect([bench.frames.length, added(bench)]).toEqual([3, []]);
    if (isTaken) claim(bench, local);
    bench.pass(120_000);
    expect([added(bench), alarms(bench)]).toEqual(isTaken ? [[], ['address-missing']] : [[`eth0 ${local}`], []]);
  });

  it('raises a conflict for a minute after another host has used it, and not for a frame of this host', () => {
    const bench = node(own, ['alpha']);
    add(bench, address(own));
    bench.start();
    claim(bench, local, bench.kernel.observe('eth0').mac);
    bench.pass(5000);
    expect(alarms(bench)).toEqual([]);
    claim(bench, local);
    bench.pass(5000);
    expect(alarms(bench)).toEqual(['address-conflict']);
    bench.pass(60_000);
    expect(alarms(bench)).toEqual([]);
  });
});

describe('a configured address that baton has never seen on the host', () => {
  it.each([
    ['10.77.0.21/24', [], ['address-missing']],
    ['10.99.0.21/24', ['eth0 10.77.0.1'], []],
  ])('beside the lease %s', (lease, expected, expectedAlarms) => {
    const bench = node('10.77.0.1/24', ['alpha']);
    add(bench, address(lease, LEASE));
    bench.start().pass(10_000);
    expect([added(bench), alarms(bench)]).toEqual([expected, expectedAlarms]);
  });

  it.each([
    ['this daemon', false, ['10.77.0.21']],
    ['an earlier daemon', true, ['10.77.0.1', '10.77.0.21']],
  ])('is withdrawn when DHCP assigns another one only if this daemon added it (%s)', (_, restarts, expected) => {
    const bench = node('10.77.0.1/24', ['alpha']).start();
    bench.pass(5000);
    add(bench, address('10.77.0.21/24', LEASE));
    if (restarts) bench.start();
    else bench.observe();
    bench.pass(10_000);
    expect([bench.addresses('eth0'), alarms(bench)]).toEqual([expected, ['address-missing']]);
  });
});

describe('an interface failover', () => {
  it.each([
    ['moves a DHCPv6 address that the host still has', 'fd77::d/128', false, true],
    ['leaves out a DHCPv6 address that the host has given up', 'fd77::d/128', true, false],
    ['moves an address from a router advertisement that went with the link', 'fd77::d/64', true, true],
  ])('%s', (_, lease, isGone, moves) => {
    const bench = node('10.77.0.1/24', null, { standby: ['eth1'] });
    add(bench, address('10.77.0.1/24'));
    add(bench, address(lease, LEASE));
    bench.start().pass(10_000);
    if (isGone) strip(bench);
    bench.carrier('eth0', false);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1', ...(moves ? ['fd77::d'] : [])]);
    expect(bench.kernel.observe('eth1').addresses.find(({ local }) => local === 'fd77::d')?.validS).toBe(
      moves ? 3590 : undefined,
    );
  });

  it('is not followed by the return of a lease that expired while batond was not running', () => {
    const bench = node('10.77.0.1/24', null, { standby: ['eth1'] });
    add(bench, address('10.77.0.1/24'));
    add(bench, address('fd77::d/64', LEASE));
    bench.start().carrier('eth0', false);
    expect(bench.addresses('eth1')).toContain('fd77::d');
    strip(bench, 'eth1');
    bench.start().pass(10_000);
    expect(bench.addresses('eth1')).toEqual(['10.77.0.1']);
  });
});

it.each([
  ['runs a package', ['alpha'], true],
  ['only votes', ['beta'], false],
])('a node without a standby interface that %s', (_, nodes, setsSysctls) => {
  const bench = node('10.77.0.1/24', nodes);
  add(bench, address('10.77.0.1/24'));
  bench.start().pass(10_000);
  expect(bench.done.length > 0).toBe(setsSysctls);
});
