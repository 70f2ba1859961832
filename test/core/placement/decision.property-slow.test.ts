import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decidePlacements } from '../../../src/core/placement/decision.js';
import { TCP_CHECK, makePackage, makeSnapshot, type SnapshotSetup } from './snapshots.js';

describe('properties of placement for any cluster snapshot', () => {
  const health = fc.constantFrom('alive', 'suspect', 'lost', 'left', 'unheard');
  const verdict = fc.record({ passes: fc.constantFrom(true, false, null), failure: fc.integer({ min: 1, max: 4 }) });
  const checks = fc
    .record({ web: verdict, db: verdict })
    .map((all) =>
      Object.fromEntries(
        Object.entries(all).map(([name, { passes, failure }]) => [
          name,
          { passes, failing: passes === false ? 0 : null, failure },
        ]),
      ),
    );
  const node = fc.record({
    health,
    leaving: fc.boolean(),
    checks,
    nets: fc.record({ public: fc.constantFrom(true, false, null) }),
  });
  const where = fc.constantFrom('', 'alpha', 'beta', 'gamma');
  const NAMES = ['web', 'db', 'wiki'];
  const setup = fc.record({
    packages: fc
      .record({
        failover: fc.constantFrom('configured-node', 'min-package-node', 'manual', 'never'),
        failback: fc.constantFrom('manual', 'automatic'),
        bound: fc.boolean(),
        excludes: fc.subarray(['web', 'db']),
      })
      .map(({ failover, failback, bound, excludes }) => [
        makePackage('web', { failover, failback, dependsOn: bound ? ['db'] : [], checks: [TCP_CHECK] }),
        makePackage('db', { failover, failback, checks: [TCP_CHECK] }),
        makePackage('wiki', { excludes, nodes: ['beta', 'alpha'] }),
      ]),
    placements: fc
      .tuple(...NAMES.map((name) => fc.record({ at: where, halts: fc.boolean() }).map((one) => ({ name, ...one }))))
      .map((all) => all.map(({ name, at, halts }) => `${name}@${at}${halts ? ' halt' : ''}`)),
    nodes: fc.record({ alpha: node, beta: node, gamma: node }),
    released: fc.subarray(NAMES),
    prepares: fc.boolean(),
    requestedNodes: fc.dictionary(fc.constantFrom(...NAMES), fc.constantFrom('alpha', 'beta', 'gamma')),
    overrides: fc.record({ clusterHalted: fc.boolean(), haltedNodes: fc.subarray(['alpha', 'beta', 'gamma']) }),
  });

  test('C6, C7: a package moves only after its old node can no longer serve it, and only to a node that can run it', async () => {
    await fc.assert(
      fc.property(setup, (all) => {
        const snapshot = makeSnapshot(all);
        const { change } = decidePlacements(snapshot, snapshot.clusterState.orders);
        for (const [name, next] of Object.entries(change)) {
          const before = snapshot.clusterState.placements[name]!;
          expect(next).not.toEqual({ node: before.node, state: before.state });
          if (before.node !== null && next.node !== before.node && next.giver?.node !== before.node) {
            expect(all.released).toContain(name);
          }
          if (next.node === before.node) continue;
          const there = snapshot.nodes[next.node!]!;
          expect(there).toMatchObject({ health: 'alive', leaving: false, nets: { public: true } });
          expect(all.overrides.haltedNodes).not.toContain(next.node);
          for (const [other, { node, state }] of Object.entries({ ...snapshot.clusterState.placements, ...change })) {
            const excludes = all.packages.some((pkg) => pkg.name === name && pkg.excludes.includes(other));
            if (excludes && state === 'run') expect(node).not.toBe(next.node);
          }
        }
        if (all.overrides.clusterHalted) for (const next of Object.values(change)) expect(next.state).toBe('halt');
      }),
      { numRuns: 3000 },
    );
  });

  test('placement converges within a bounded number of steps when nothing else changes', async () => {
    await fc.assert(
      fc.property(setup, (all) => {
        const snapshot = makeSnapshot({ ...(all as SnapshotSetup), requestedNodes: {} });
        for (let round = 0; ; round++) {
          const { change } = decidePlacements(snapshot, snapshot.clusterState.orders);
          if (Object.keys(change).length === 0) return;
          expect(round).toBeLessThan(12);
          for (const [name, { node, state }] of Object.entries(change)) {
            const next = { node, state };
            const before = snapshot.clusterState.placements[name]!.node;
            Object.assign(snapshot.clusterState.placements, {
              [name]: { ...next, epoch: { term: 4, revision: round } },
            });
            for (const { jobs } of Object.values(snapshot.nodes)) delete jobs[name];
            if (next.state === 'run') {
              snapshot.nodes[next.node!]!.jobs[name] = { state: 'running', epoch: null, held: true };
            } else {
              snapshot.released[name] = before !== null;
            }
          }
        }
      }),
      { numRuns: 3000 },
    );
  });
});
