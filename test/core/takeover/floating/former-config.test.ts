/**
 * Tests a daemon run with a changed configuration file. Virtual IPs that only the previous file had are removed
 * before the first gate write, after which the gate no longer blocks them. They are never mistaken for the node's own
 * addresses.
 */

import { describe, expect, it } from 'vitest';
import type { Address } from '../../../../src/core/input.js';
import type { SavedNicFailoverState } from '../../../../src/core/takeover/daemon-run/earlier-run.js';
import type { ModelKernel } from '../model-kernel.js';
import { FloatingBench, packageWithAddresses, FLOATING_V4, FLOATING_V6 } from './floating-bench.js';

const TAG = 0xb7;
const OTHER = '10.77.0.101';

/** Returns the state left by a run that served web and was then killed or asked to restart. */
function left(end: 'killed' | 'restart'): FloatingBench {
  const bench = new FloatingBench().start();
  bench.grant({ web: 5 });
  bench.pass(1000);
  if (end === 'restart') bench.handleInput({ kind: 'stop-asked', how: 'restart' });
  return bench;
}

/** Creates the next run on the same host, with different packages. */
function next(before: FloatingBench, packages = [packageWithAddresses('web', OTHER)], run = before.run): FloatingBench {
  const bench = new FloatingBench({ packages }, before.kernel);
  Object.assign(bench, { now: before.now, gate: before.gate, run });
  return bench;
}

function addresses({ kernel }: FloatingBench, nic = 'eth0'): string[] {
  return (kernel.nics[nic]?.addresses ?? []).map(({ local }) => local).filter((local) => !local.startsWith('fe80'));
}

const OWN = ['10.77.0.1', '10.77.0.5', 'fd77::1'];

function forgetProtocols(kernel: ModelKernel): void {
  const observe = kernel.observe.bind(kernel);
  kernel.observe = (name) => {
    const seen = observe(name);
    for (const address of seen.addresses) delete address.protocol;
    return seen;
  };
}

describe('G1, N7: floating addresses that were removed from the configuration', () => {
  it.each([
    ['restarted', 'restart', true, true],
    ['killed', 'killed', true, true],
    ['killed, the run directory lost', 'killed', false, true],
    ['killed, before Linux 5.18', 'killed', true, false],
    ['killed, before Linux 5.18, the run directory lost', 'killed', false, false],
  ] as const)(
    "floating addresses from an earlier configuration are removed before the firewall is updated, and not adopted as the node's own (previous run: %s)",
    (_, end, hasRecord, hasProtocols) => {
      const before = left(end);
      if (!hasProtocols) forgetProtocols(before.kernel);
      const bench = next(before, undefined, hasRecord ? before.run : null);
      bench.netlinkWorkerIdle = false;
      bench.start();
      bench.grant({ web: 6 });
      expect(bench.orders.filter((order) => order.startsWith('delete'))).toEqual([
        `delete-address eth0 ${FLOATING_V4}`,
        `delete-address eth0 ${FLOATING_V6}`,
      ]);
      expect(bench.orders.filter((order) => order.startsWith('gate'))).toEqual([]);
      bench.netlinkWorkerIdle = true;
      bench.work();
      expect(bench.orders.at(-1)).toBe(`gate ${OTHER}`);
      bench.pass(5000);
      expect(addresses(bench).sort()).toEqual([...OWN, OTHER].sort());
      const own = bench.state.nets['public']!.nicConfig.addresses.map(({ local }) => local);
      expect(own.sort()).toEqual([...OWN].sort());
      expect(bench.events('mended')).toEqual(['mended left-by-former-file']);
    },
  );

  it('the macvlan of an obsolete address with a virtual MAC is deleted before the firewall is updated', () => {
    const bench = new FloatingBench({ packages: [packageWithAddresses('web', OTHER)] });
    bench.kernel.nics['eth0']!.children.push('baton-0123abcd');
    bench.netlinkWorkerIdle = false;
    bench.start();
    bench.grant({ web: 6 });
    expect(bench.orders.filter((order) => /macvlan|gate/.test(order))).toEqual(['delete-macvlan baton-0123abcd ']);
    const { id } = bench.pendingChanges.find(({ steps }) => steps[0]?.do === 'delete-macvlan')!;
    bench.handleInput({ kind: 'host-changed', id, undone: false });
    expect(bench.orders.at(-1)).toBe(`gate ${OTHER}`);
  });

  it('obsolete addresses on a NIC that is no longer configured are removed based on the record in the run directory', () => {
    const before = left('killed');
    const run = before.run as { switch: SavedNicFailoverState; ledger: unknown };
    const places = ['eth7', 'eth0'];
    const moved = {
      ...run,
      switch: { ...run.switch, floating: { places, addresses: [`${FLOATING_V4}/32`, `${FLOATING_V6}/128`] } },
    };
    const bench = next(before, undefined, moved);
    bench.kernel.addNic('eth7', 9);
    bench.kernel.apply({ do: 'add-address', nic: 'eth7', address: floating(FLOATING_V4, 32) });
    bench.start();
    expect(addresses(bench, 'eth7')).toEqual([]);
  });

  it('obsolete addresses are removed even if the previous run had a different cluster name', () => {
    const before = left('killed');
    const run = before.run as { switch: SavedNicFailoverState; ledger: unknown };
    const bench = next(before, undefined, { ...run, switch: { ...run.switch, cluster: 'other' } });
    bench.start();
    expect(addresses(bench).sort()).toEqual([...OWN].sort());
  });

  it.each([
    ['no package', []],
    ['packages without a gate', [packageWithAddresses('web', OTHER)]],
  ])(
    'with a configuration that has %s, the old firewall rules stop allowing virtual IPs once the obsolete addresses are removed',
    (_, packages) => {
      const before = left('killed');
      const bench = new FloatingBench({ packages, fence: 'none' }, before.kernel);
      Object.assign(bench, { now: before.now, gate: before.gate, run: before.run, netlinkWorkerIdle: false });
      bench.start();
      expect(bench.orders.filter((order) => order.startsWith('gate'))).toEqual([]);
      bench.netlinkWorkerIdle = true;
      bench.work();
      expect(bench.orders.filter((order) => order.startsWith('gate'))).toEqual(['gate closed']);
    },
  );

  it('the run directory lists obsolete addresses until they are removed, in case the daemon is killed first', () => {
    const before = left('killed');
    const second = next(before);
    second.netlinkWorkerIdle = false;
    second.start();
    const { floating } = (second.run as { switch: SavedNicFailoverState }).switch;
    expect(floating!.addresses).toEqual([`${OTHER}/32`, `${FLOATING_V4}/32`, `${FLOATING_V6}/128`]);
    second.netlinkWorkerIdle = true;
    second.work();
    expect((second.run as { switch: SavedNicFailoverState }).switch.floating!.addresses).toEqual([`${OTHER}/32`]);
  });

  it("a floating address that has become the node's own is re-added as a permanent address", () => {
    const before = left('killed');
    const own = [`${FLOATING_V4}/32`, '10.77.0.1/24'];
    const bench = new FloatingBench({ packages: [packageWithAddresses('web', OTHER)], addresses: own }, before.kernel);
    Object.assign(bench, { now: before.now, run: before.run });
    bench.start();
    bench.pass(2000);
    const there = bench.kernel.nics['eth0']!.addresses.filter(({ local }) => local === FLOATING_V4);
    expect(there.map(({ validS }) => validS)).toEqual([undefined]);
    expect(bench.events('mended')).toEqual(['mended left-by-former-file', 'mended raised-at-start']);
  });

  it('an address that has moved to another package is adopted by that package without being removed', () => {
    const bench = next(left('killed'), [
      packageWithAddresses('web', OTHER),
      packageWithAddresses('mail', FLOATING_V4, FLOATING_V6),
    ]).start();
    bench.grant({ mail: 6 });
    bench.pass(1000);
    expect(bench.orders.filter((order) => order.startsWith('delete'))).toEqual([]);
    expect(bench.job('mail').state).toBe('running');
  });
});

type Given = { [K in keyof Address]?: Address[K] | undefined };

function floating(local: string, prefixLength: number, given: Given = {}): Address {
  const family = local.includes(':') ? 6 : 4;
  const raised = { flags: 0x202, protocol: TAG, validS: 30, preferredS: 0, ...given };
  // The JSON round trip drops properties that are undefined.
  return JSON.parse(JSON.stringify({ family, local, prefixLength, scope: 0, ...raised })) as Address;
}

describe('addresses that are not obsolete floating addresses', () => {
  it.each([
    ['a permanent address', { protocol: undefined, validS: undefined, preferredS: undefined }],
    ['an address tagged by another program', { protocol: 3 }],
    ['an address from router advertisements', { validS: 86_400, preferredS: 14_400, protocol: undefined }],
    ['a short-lived address of another program', { flags: 0, protocol: undefined }],
  ])('the cleanup at startup leaves %s alone', (_, given) => {
    const bench = new FloatingBench();
    const address = floating('fd77::33', 64, given);
    bench.kernel.apply({ do: 'add-address', nic: 'eth0', address });
    bench.start();
    bench.pass(2000);
    expect(addresses(bench)).toContain('fd77::33');
    expect(bench.events('mended')).toEqual([]);
  });
});

it('an obsolete address that another program added and baton only renewed is recognized from the run directory and removed', () => {
  const before = left('killed');
  const nic = before.kernel.nics['eth0']!;
  nic.addresses = nic.addresses.filter(({ local }) => local !== FLOATING_V4);
  const foreign = floating(FLOATING_V4, 32, { flags: 0, protocol: undefined });
  nic.addresses.push(foreign);
  const bench = next(before).start();
  expect(addresses(bench)).not.toContain(FLOATING_V4);
});
