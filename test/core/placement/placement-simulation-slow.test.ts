/**
 * Simulates packages that depend on or exclude each other over time, and checks that placement converges and stays
 * stable.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Package } from '../../../src/base/cluster.js';
import { checkPackageConstraints, indexPackages } from '../../../src/config/rules/package-constraints.js';
import { PlacementSimulation } from './placement-simulation.js';
import { makePackage } from './snapshots.js';

const NODES = ['alpha', 'beta', 'gamma'];
const lost = { health: 'lost' } as const;
const alive = { health: 'alive' } as const;

function onNet(name: string, net: string, more: Partial<Package> = {}): Package {
  const pkg = makePackage(name, more);
  return { ...pkg, resources: pkg.resources.map((resource) => ({ ...resource, net })) };
}

describe('placement over time', () => {
  test('two dependency groups that exclude each other end up on different nodes', () => {
    const simulation = new PlacementSimulation([
      makePackage('db1'),
      makePackage('app1', { dependsOn: ['db1'] }),
      makePackage('db2'),
      makePackage('app2', { dependsOn: ['db2'], excludes: ['app1'] }),
    ]);
    expect(simulation.settle(12)).toBe(true);
    expect(simulation.nodeOf('app1')).toBe(simulation.nodeOf('db1'));
    expect(simulation.nodeOf('app2')).toBe(simulation.nodeOf('db2'));
    expect(simulation.nodeOf('app1')).not.toBe(simulation.nodeOf('app2'));
  });

  test('a dependency group moves to a node that has the networks of all its packages', () => {
    const simulation = new PlacementSimulation([onNet('db', 'store'), onNet('web', 'public', { dependsOn: ['db'] })]);
    for (const node of NODES) {
      simulation.set(node, { nets: { public: true, store: true }, steady: ['public', 'store'] });
    }
    expect(simulation.settle(4)).toBe(true);
    expect(simulation.placements).toEqual(['db@alpha', 'web@alpha']);
    simulation.set('alpha', { nets: { public: false, store: true }, steady: ['store'] });
    expect(simulation.settle(6)).toBe(true);
    expect(simulation.placements).toEqual(['db@beta', 'web@beta']);
  });

  test('a dependency group stays where it is if no node has the networks of all its packages', () => {
    const simulation = new PlacementSimulation([onNet('db', 'store'), onNet('web', 'public', { dependsOn: ['db'] })]);
    for (const node of NODES) {
      simulation.set(node, { nets: { public: true, store: true }, steady: ['public', 'store'] });
    }
    simulation.settle(4);
    for (const node of NODES) simulation.set(node, { nets: { public: false, store: true }, steady: ['store'] });
    expect(simulation.settle(0)).toBe(true);
  });

  test('a dependency group and a package that excludes one of its members fail back in turn and settle', () => {
    const home: Partial<Package> = { nodes: ['gamma', 'beta'], failback: 'automatic' };
    const simulation = new PlacementSimulation([
      makePackage('db', home),
      makePackage('web', { nodes: ['gamma', 'beta'], dependsOn: ['db'] }),
      makePackage('batch', { nodes: ['gamma', 'alpha', 'beta'], excludes: ['web'], failback: 'automatic' }),
    ]);
    expect(simulation.settle(6)).toBe(true);
    simulation.set('gamma', lost);
    expect(simulation.settle(6)).toBe(true);
    simulation.set('gamma', alive);
    expect(simulation.settle(8)).toBe(true);
    expect(simulation.placements.sort()).toEqual(['batch@alpha', 'db@gamma', 'web@gamma']);
  });

  test('a package moves off a full node to make room for one that can run nowhere else', () => {
    const simulation = new PlacementSimulation(
      [makePackage('small', { weight: 1 }), makePackage('web', { nodes: ['alpha'], weight: 2 })],
      { capacities: { alpha: 2 } },
    );
    expect(simulation.settle(4)).toBe(true);
    expect(simulation.placements.sort()).toEqual(['small@beta', 'web@alpha']);
  });

  test('two packages that exclude each other do not prevent their common dependency from failing back', () => {
    const simulation = new PlacementSimulation([
      makePackage('db', { failback: 'automatic' }),
      makePackage('blue', { dependsOn: ['db'] }),
      makePackage('green', { dependsOn: ['db'], excludes: ['blue'] }),
    ]);
    simulation.settle(4);
    simulation.set('alpha', lost);
    expect(simulation.settle(6)).toBe(true);
    simulation.set('alpha', alive);
    expect(simulation.settle(8)).toBe(true);
    expect(simulation.placements).toEqual(expect.arrayContaining(['db@alpha', 'blue@alpha']));
  });

  test('only one of two opposite moves between the same nodes is made, and both packages that were down start', () => {
    const simulation = new PlacementSimulation(
      [
        makePackage('one', { nodes: ['alpha', 'beta'], priority: 2, weight: 1 }),
        makePackage('other', { nodes: ['beta', 'alpha', 'gamma'], priority: 2, weight: 1 }),
        makePackage('lonely', { nodes: ['alpha', 'beta'], weight: 0, excludes: ['one', 'other'] }),
        makePackage('big', { nodes: ['beta', 'alpha'], failover: 'manual', priority: 2, weight: 2 }),
      ],
      { capacities: { beta: 2 } },
    );
    expect(simulation.settle(8)).toBe(true);
    expect(simulation.placements.sort()).toEqual(['big@beta', 'lonely@beta', 'one@alpha', 'other@alpha']);
  });

  const names = ['a', 'b', 'c', 'd'];
  const some = fc.oneof({ weight: 2, arbitrary: fc.constant<string[]>([]) }, fc.subarray(names, { maxLength: 2 }));
  const one = fc.record({
    nodes: fc.shuffledSubarray(NODES, { minLength: 1 }),
    dependsOn: some,
    excludes: some,
    failover: fc.constantFrom<Package['failover'][]>('configured-node', 'min-package-node', 'manual'),
    failback: fc.constantFrom<Package['failback'][]>('manual', 'automatic'),
    priority: fc.nat({ max: 2 }),
    weight: fc.nat({ max: 2 }),
  });
  const packages = fc
    .tuple(...names.map(() => one))
    .map((all) =>
      all.map(({ dependsOn, excludes, ...more }, i) =>
        makePackage(names[i]!, {
          ...more,
          dependsOn: dependsOn.filter((name) => name < names[i]!),
          excludes: excludes.filter((name) => name !== names[i]),
        }),
      ),
    )
    .filter((all) =>
      all.every((each) => checkPackageConstraints(each, { nodes: [] }, indexPackages(all), []).length === 0),
    );

  const capacities = fc.dictionary(fc.constantFrom(...NODES), fc.integer({ min: 2, max: 4 }));

  test('for any valid configuration, placement converges after a node fails and after it returns', async () => {
    await fc.assert(
      fc.property(packages, capacities, fc.constantFrom(...NODES), (all, capacities, node) => {
        const simulation = new PlacementSimulation(all, { capacities });
        expect(simulation.settle(20)).toBe(true);
        simulation.set(node, lost);
        expect(simulation.settle(20)).toBe(true);
        simulation.set(node, alive);
        expect(simulation.settle(20)).toBe(true);
      }),
      { numRuns: 2000 },
    );
  });
});
