/**
 * In CI, test/core/takeover/switch/local-switch.test.ts covers this feature.
 * @module-tag release
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Route } from '../../../../src/core/input.js';
import {
  ownedResourcesAfterSteps,
  emptyOwnedResources,
  type OwnedResources,
} from '../../../../src/core/takeover/host/owned-resources.js';
import { canonicalRouteText } from '../../../../src/core/takeover/nic-config/identity.js';
import { sortedJson } from '../../../../src/core/takeover/nic-config/identity.js';
import { routeKey } from '../../../../src/core/takeover/nic-config/identity.js';
import { routeOnNic } from '../../../../src/core/takeover/nic-config/identity.js';
import { addressKey } from '../../../../src/core/takeover/nic-config/identity.js';
import {
  routeHandlingOnFailover,
  type NicConfig,
  readNicConfig,
} from '../../../../src/core/takeover/nic-config/nic-config.js';
import { type KernelChangePlan } from '../../../../src/core/takeover/switch/plan-draft.js';
import { planAddressMove } from '../../../../src/core/takeover/switch/plan.js';
import type { ModelKernel } from '../model-kernel.js';
import { randomHosts } from '../nic-config.arbitrary.arbitrary.js';

const HOME = 'eth0';

function plan(
  kernel: ModelKernel,
  nicConfig: NicConfig,
  target: string,
  ledger: OwnedResources = emptyOwnedResources(),
): KernelChangePlan {
  const seen = kernel.observeAll();
  return planAddressMove({
    nicConfig,
    home: HOME,
    target: seen[target]!,
    others: ['eth0', 'eth1'].filter((nic) => nic !== target).flatMap((nic) => seen[nic] ?? []),
    gone: [],
    beside: [seen['mgmt0']!],
    ownedResources: ledger,
    asksAgain: false,
  });
}

function read(kernel: ModelKernel): NicConfig {
  return readNicConfig(kernel.observe(HOME), HOME, 0);
}

/** Returns the routes that move in a failover, grouped by key and in order, with the device name normalized. */
function movableRoutes(kernel: ModelKernel): Record<string, string[]> {
  const addresses = [...kernel.nics['eth0']!.addresses, ...kernel.nics['eth1']!.addresses];
  const moved = kernel.routes.filter((route: Route) => routeHandlingOnFailover(route, addresses) === 'moves');
  const lines: Record<string, string[]> = {};
  for (const route of moved) {
    // IPv6 looks up routes with a gateway and routes without one separately.
    const kind = route.family === 6 && route.gateway === undefined && !route.nextHops ? ' on-link' : '';
    (lines[`${routeKey(route)}${kind}`] ??= []).push(canonicalRouteText(routeOnNic(route, 'eth1', 'eth0')));
  }
  return lines;
}

function sorted(lines: Record<string, string[]>): Record<string, string[]> {
  return Object.fromEntries(Object.entries(lines).map(([key, list]) => [key, [...list].sort()]));
}

/** Returns the keys of a NIC's routes. A moved route may end up behind another NIC's route with the same key. */
function keys(kernel: ModelKernel, nic: string): string[] {
  return kernel.routes.filter((route) => route.nic === nic && !route.nextHops).map(routeKey);
}

function locals(kernel: ModelKernel, nic: string): string[] {
  return kernel.nics[nic]!.addresses.map(addressKey);
}

/**
 * Returns the kernel state including the order of addresses, but without the order of routes and without learned
 * neighbor entries.
 */
function comparableState(kernel: ModelKernel): unknown {
  const nics = Object.values(kernel.nics).map((nic) => ({
    ...nic,
    addresses: nic.addresses.map((x) => sortedJson(x)),
    neighbours: nic.neighbours
      .filter((x) => x.state & 0x80)
      .map((x) => JSON.stringify(x))
      .sort(),
  }));
  return { nics, routes: kernel.routes.map(canonicalRouteText).sort() };
}

describe('an interface failover plan on the model kernel', () => {
  it('a failover plan leaves the addresses only on the target, preserves the routes, and touches nothing unrelated', async () => {
    await fc.assert(
      fc.property(randomHosts, (host) => {
        const kernel = host.kernel.copy();
        const nicConfig = read(kernel);
        const before = kernel.copy();
        for (const step of plan(kernel, nicConfig, 'eth1').steps) kernel.apply(step);
        const wanted = nicConfig.addresses.map(addressKey);
        expect(locals(kernel, 'eth0').filter((key) => wanted.includes(key))).toEqual([]);
        expect(locals(kernel, 'eth1')).toEqual(expect.arrayContaining(wanted));
        expect(sorted(movableRoutes(kernel))).toEqual(sorted(movableRoutes(before)));
        expect(kernel.nics['mgmt0']).toEqual(before.nics['mgmt0']);
        expect(kernel.routes.filter((x) => x.nic === 'mgmt0')).toEqual(before.routes.filter((x) => x.nic === 'mgmt0'));
        for (const foreign of before.nics['eth1']!.addresses) {
          expect(locals(kernel, 'eth1')).toContain(addressKey(foreign));
        }
      }),
      { numRuns: 150 },
    );
  });

  it('a failover plan keeps the order of routes with the same key, unless another NIC has a route with that key', async () => {
    await fc.assert(
      fc.property(randomHosts, (host) => {
        const kernel = host.kernel.copy();
        const nicConfig = read(kernel);
        const before = movableRoutes(kernel);
        const shared = keys(kernel, 'mgmt0');
        for (const step of plan(kernel, nicConfig, 'eth1').steps) kernel.apply(step);
        for (const [key, lines] of Object.entries(movableRoutes(kernel))) {
          if (!shared.includes(key)) expect(lines).toEqual(before[key]);
        }
      }),
      { numRuns: 150 },
    );
  });

  it('planning again after a failover plan was applied yields no steps', async () => {
    await fc.assert(
      fc.property(randomHosts, (host) => {
        const kernel = host.kernel.copy();
        const nicConfig = read(kernel);
        for (const step of plan(kernel, nicConfig, 'eth1').steps) kernel.apply(step);
        expect(plan(kernel, nicConfig, 'eth1').steps).toEqual([]);
      }),
      { numRuns: 150 },
    );
  });

  it('a failover plan that is interrupted at any step and planned again reaches the same final state', async () => {
    await fc.assert(
      fc.property(randomHosts, fc.nat(60), (host, stop) => {
        const kernel = host.kernel.copy();
        const nicConfig = read(kernel);
        const whole = kernel.copy();
        const { steps } = plan(kernel, nicConfig, 'eth1');
        for (const step of steps) whole.apply(step);
        for (const step of steps.slice(0, stop % (steps.length + 1))) kernel.apply(step);
        for (const step of plan(kernel, nicConfig, 'eth1').steps) kernel.apply(step);
        expect(comparableState(kernel)).toEqual(comparableState(whole));
        expect(sorted(movableRoutes(kernel))).toEqual(sorted(movableRoutes(whole)));
      }),
      { numRuns: 150 },
    );
  });

  it('a failover plan that is interrupted at any step can be reversed by planning a move back', async () => {
    await fc.assert(
      fc.property(randomHosts, fc.nat(60), (host, stop) => {
        const kernel = host.kernel.copy();
        const nicConfig = read(kernel);
        const before = kernel.copy();
        const { steps } = plan(kernel, nicConfig, 'eth1');
        const done = steps.slice(0, stop % (steps.length + 1));
        for (const step of done) kernel.apply(step);
        const ledger = ownedResourcesAfterSteps(emptyOwnedResources(), steps, [HOME]);
        for (const step of plan(kernel, nicConfig, HOME, ledger).steps) kernel.apply(step);
        expect(sorted(movableRoutes(kernel))).toEqual(sorted(movableRoutes(before)));
        expect(locals(kernel, 'eth0').sort()).toEqual(locals(before, 'eth0').sort());
        expect(locals(kernel, 'eth1')).toEqual(locals(before, 'eth1'));
        expect(kernel.nics['eth1']!.neighbours).toEqual(before.nics['eth1']!.neighbours);
      }),
      { numRuns: 150 },
    );
  });

  it('a failover followed by a failback restores the original state exactly', async () => {
    await fc.assert(
      fc.property(randomHosts, (host) => {
        const kernel = host.kernel.copy();
        const nicConfig = read(kernel);
        const before = kernel.copy();
        const { steps } = plan(kernel, nicConfig, 'eth1');
        for (const step of steps) kernel.apply(step);
        const ledger = ownedResourcesAfterSteps(emptyOwnedResources(), steps, [HOME]);
        for (const step of plan(kernel, nicConfig, HOME, ledger).steps) kernel.apply(step);
        expect(comparableState(kernel)).toEqual(comparableState(before));
      }),
      { numRuns: 150 },
    );
  });

  it('undoing a failover plan from any step restores the original state, except for the IPv6 DAD flags', async () => {
    await fc.assert(
      fc.property(randomHosts, fc.nat(60), (host, stop) => {
        const kernel = host.kernel.copy();
        const nicConfig = read(kernel);
        const before = kernel.copy();
        const { steps, undo } = plan(kernel, nicConfig, 'eth1');
        const count = stop % (steps.length + 1);
        for (const step of steps.slice(0, count)) kernel.apply(step);
        for (const step of undo.slice(0, count).reverse()) kernel.apply(step);
        for (const nic of [kernel, before].flatMap((x) => Object.values(x.nics))) {
          for (const address of nic.addresses) if (address.family === 6) address.flags &= ~0x02;
        }
        expect(comparableState(kernel)).toEqual(comparableState(before));
      }),
      { numRuns: 150 },
    );
  });
});
