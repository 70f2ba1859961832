import { describe, expect, test } from 'vitest';
import { placementChangesFor, makePackage, TCP_CHECK, type PlacementCase } from '../snapshots.js';

const netDown = { nets: { public: false } };
const automatic = [makePackage('web', { failback: 'automatic' })];
const checks = [{ ...TCP_CHECK, required: true as const, leader: true as const }];
const leads = (name: string) => ({ checks: { [name]: { passes: true, failing: null, failure: 0 } } });
const off = { packages: { web: { enabled: false } } };

describe('failback', () => {
  test.each<PlacementCase>([
    { what: 'manual: stays', placements: ['web@beta'], change: [] },
    {
      what: 'a package with automatic failback leaves for its primary node',
      packages: automatic,
      placements: ['web@beta'],
      change: ['web@beta halt'],
    },
    {
      what: 'a package with a leader check stays, because the returned leader may be stale',
      packages: [makePackage('web', { failback: 'automatic', checks })],
      placements: ['web@beta'],
      nodes: { alpha: leads('web'), beta: leads('web') },
      change: [],
    },
    {
      what: 'a package stays if it would take a dependent with a leader check along',
      packages: [makePackage('web', { failback: 'automatic' }), makePackage('db', { dependsOn: ['web'], checks })],
      placements: ['web@beta', 'db@beta'],
      nodes: { alpha: leads('db'), beta: leads('db') },
      change: [],
    },
    {
      what: 'a package that copies files stays, because the returned node has old ones',
      packages: [makePackage('web', { failback: 'automatic', copy: [{ does: 'copy', path: '/srv/www' } as never] })],
      placements: ['web@beta'],
      change: [],
    },
    {
      what: 'a weighted check still moves a package that has a leader check',
      packages: [
        makePackage('web', {
          failback: 'automatic',
          nodePriorities: { alpha: 100, beta: 110, gamma: 1 },
          checks: [...checks, { ...TCP_CHECK, weight: -20 }],
        }),
      ],
      placements: ['web@beta'],
      nodes: {
        alpha: { checks: { web: { passes: true, failing: null, failure: 0, failingWeighted: 0 } } },
        beta: { checks: { web: { passes: true, failing: null, failure: 0, failingWeighted: 1 } } },
      },
      change: ['web@beta halt'],
    },
    {
      what: 'a package waits until its primary node has been eligible for a while',
      packages: automatic,
      placements: ['web@beta'],
      young: /home-fit/,
      change: [],
    },
    {
      what: 'L6: the wait restarts with each daemon run on the primary node, regardless of late heartbeats from the previous run',
      packages: automatic,
      placements: ['web@beta'],
      nodes: { alpha: { incarnation: 'alpha 2' } },
      young: /home-fit web alpha 2/,
      change: [],
    },
    {
      what: 'a package stays while its primary node is not eligible',
      packages: automatic,
      placements: ['web@beta'],
      nodes: { alpha: netDown },
      change: [],
    },
    {
      what: 'a package stays on the node that an operator chose',
      packages: automatic,
      placements: ['web@beta'],
      overrides: { packages: { web: { at: 'beta' } } },
      change: [],
    },
    {
      what: 'a disabled package does not fail back',
      packages: automatic,
      placements: ['web@beta'],
      overrides: off,
      change: [],
    },
    {
      what: 'only one of two packages leaves if the primary node has no capacity for both',
      packages: ['web', 'db'].map((name) => makePackage(name, { failback: 'automatic', weight: 1 })),
      placements: ['web@beta', 'db@beta'],
      capacities: { alpha: 1 },
      change: ['web@beta halt'],
    },
    {
      what: 'only one of two packages leaves if they exclude each other',
      packages: [...automatic, makePackage('db', { failback: 'automatic', excludes: ['web'] })],
      placements: ['web@beta', 'db@gamma'],
      change: ['web@beta halt'],
    },
    {
      what: 'a package does not return to a node where it failed to start, however long ago',
      packages: automatic,
      placements: ['web@beta'],
      failed: { 'web@alpha': 1 },
      change: [],
    },
    {
      what: 'a package stops failing back after movesMax moves',
      packages: automatic,
      placements: ['web@beta'],
      moves: { web: [99_000, 99_100, 99_200] },
      change: [],
    },
    {
      what: 'a package may fail back with the last move that movesMax allows',
      packages: automatic,
      placements: ['web@beta'],
      moves: { web: [99_000, 99_100] },
      change: ['web@beta halt'],
    },
    {
      what: 'a package that has moved too often stays where it is',
      packages: automatic,
      placements: ['web@beta'],
      moves: { web: [99_000, 99_100, 99_200] },
      change: [],
    },
  ])(
    'a package returns to its primary node only if automatic failback is enabled and that node is ready for it: $what',
    ({ change, ...setup }) => expect(placementChangesFor(setup)).toEqual(change),
  );
});
