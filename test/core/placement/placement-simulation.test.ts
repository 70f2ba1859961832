/** Packages that are tied to each other, or exclude each other, followed in time: everything finds its place and stays there. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { bonds } from '../../src/config/bonds.js';
import type { Package } from '../../src/config/cluster.js';
import { Course } from './course.js';
import { packageNamed } from './pictures.js';

const NODES = ['alpha', 'beta', 'gamma'];
const lost = { health: 'lost' } as const;
const alive = { health: 'alive' } as const;

function onNet(name: string, net: string, more: Partial<Package> = {}): Package {
  const one = packageNamed(name, more);
  return { ...one, resources: one.resources.map((resource) => ({ ...resource, net })) };
}

describe('in time', () => {
  test('two groups that exclude each other come to run on different nodes', () => {
    const course = new Course([
      packageNamed('db1'),
      packageNamed('app1', { dependsOn: ['db1'] }),
      packageNamed('db2'),
      packageNamed('app2', { dependsOn: ['db2'], excludes: ['app1'] }),
    ]);
    expect(course.settle(12)).toBe(true);
    expect(course.nodeOf('app1')).toBe(course.nodeOf('db1'));
    expect(course.nodeOf('app2')).toBe(course.nodeOf('db2'));
    expect(course.nodeOf('app1')).not.toBe(course.nodeOf('app2'));
  });

  test('a group goes where the nets of all of it are', () => {
    const course = new Course([onNet('db', 'store'), onNet('web', 'public', { dependsOn: ['db'] })]);
    for (const node of NODES) course.set(node, { nets: { public: true, store: true }, steady: ['public', 'store'] });
    expect(course.settle(4)).toBe(true);
    expect(course.placements).toEqual(['db@alpha', 'web@alpha']);
    course.set('alpha', { nets: { public: false, store: true }, steady: ['store'] });
    expect(course.settle(6)).toBe(true);
    expect(course.placements).toEqual(['db@beta', 'web@beta']);
  });

  test('and stays if that is nowhere', () => {
    const course = new Course([onNet('db', 'store'), onNet('web', 'public', { dependsOn: ['db'] })]);
    for (const node of NODES) course.set(node, { nets: { public: true, store: true }, steady: ['public', 'store'] });
    course.settle(4);
    for (const node of NODES) course.set(node, { nets: { public: false, store: true }, steady: ['store'] });
    expect(course.settle(0)).toBe(true);
  });

  test('a group and what excludes one of it go home one after the other', () => {
    const home: Partial<Package> = { nodes: ['gamma', 'beta'], failback: 'automatic' };
    const course = new Course([
      packageNamed('db', home),
      packageNamed('web', { nodes: ['gamma', 'beta'], dependsOn: ['db'] }),
      packageNamed('batch', { nodes: ['gamma', 'alpha', 'beta'], excludes: ['web'], failback: 'automatic' }),
    ]);
    expect(course.settle(6)).toBe(true);
    course.set('gamma', lost);
    expect(course.settle(6)).toBe(true);
    course.set('gamma', alive);
    expect(course.settle(8)).toBe(true);
    expect(course.placements.sort()).toEqual(['batch@alpha', 'db@gamma', 'web@gamma']);
  });

  test('what fills a node makes room for what can run nowhere else', () => {
    const course = new Course(
      [packageNamed('small', { weight: 1 }), packageNamed('web', { nodes: ['alpha'], weight: 2 })],
      { capacities: { alpha: 2 } },
    );
    expect(course.settle(4)).toBe(true);
    expect(course.placements.sort()).toEqual(['small@beta', 'web@alpha']);
  });

  test('two that exclude each other do not keep what both depend on from going home', () => {
    const course = new Course([
      packageNamed('db', { failback: 'automatic' }),
      packageNamed('blue', { dependsOn: ['db'] }),
      packageNamed('green', { dependsOn: ['db'], excludes: ['blue'] }),
    ]);
    course.settle(4);
    course.set('alpha', lost);
    expect(course.settle(6)).toBe(true);
    course.set('alpha', alive);
    expect(course.settle(8)).toBe(true);
    expect(course.placements).toEqual(expect.arrayContaining(['db@alpha', 'blue@alpha']));
  });

  test('of two ways that lead to and from the same nodes one is taken, and both that were down come up', () => {
    const course = new Course(
      [
        packageNamed('one', { nodes: ['alpha', 'beta'], priority: 2, weight: 1 }),
        packageNamed('other', { nodes: ['beta', 'alpha', 'gamma'], priority: 2, weight: 1 }),
        packageNamed('lonely', { nodes: ['alpha', 'beta'], weight: 0, excludes: ['one', 'other'] }),
        packageNamed('big', { nodes: ['beta', 'alpha'], failover: 'manual', priority: 2, weight: 2 }),
      ],
      { capacities: { beta: 2 } },
    );
    expect(course.settle(8)).toBe(true);
    expect(course.placements.sort()).toEqual(['big@beta', 'lonely@beta', 'one@alpha', 'other@alpha']);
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
        packageNamed(names[i]!, {
          ...more,
          dependsOn: dependsOn.filter((name) => name < names[i]!),
          excludes: excludes.filter((name) => name !== names[i]),
        }),
      ),
    )
    .filter((all) => all.every((each) => bonds(each, all, []).length === 0));

  const capacities = fc.dictionary(fc.constantFrom(...NODES), fc.integer({ min: 2, max: 4 }));

  test('whatever the file says, everything comes to rest when a node goes and returns', () => {
    fc.assert(
      fc.property(packages, capacities, fc.constantFrom(...NODES), (all, capacities, node) => {
        const course = new Course(all, { capacities });
        expect(course.settle(20)).toBe(true);
        course.set(node, lost);
        expect(course.settle(20)).toBe(true);
        course.set(node, alive);
        expect(course.settle(20)).toBe(true);
      }),
      { numRuns: 2000 },
    );
  });
});
