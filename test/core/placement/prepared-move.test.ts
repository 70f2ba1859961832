import { describe, expect, test } from 'vitest';
import { placementChangesFor, makePackage, type PlacementCase } from './snapshots.js';

const lost = { health: 'lost' as const };

describe('C7: a prepared move needs only one change of the cluster state', () => {
  const requestedNodes = { web: 'beta' };
  const prepares = true;
  const moving = { placements: ['web@beta from alpha'], requestedNodes };
  const together = [makePackage('web'), makePackage('db', { dependsOn: ['web'] })];
  test.each<PlacementCase>([
    {
      what: 'one change names both the target node and the source node',
      placements: ['web@alpha'],
      prepares,
      requestedNodes,
      change: ['web@beta from alpha'],
    },
    {
      what: 'a package that was stopped in the middle of a move waits for its source node',
      placements: ['web@beta halt from alpha'],
      requestedNodes,
      prepares,
      change: [],
    },
    { what: 'nothing changes while the package is on its way to the target', prepares, ...moving, change: [] },
    {
      what: 'the package is only stopped if its active node is suspect',
      placements: ['web@alpha'],
      nodes: { alpha: { health: 'suspect' } },
      prepares,
      requestedNodes,
      change: ['web@alpha halt'],
    },
    {
      what: 'the dependents of the package are stopped first',
      packages: together,
      placements: ['web@alpha', 'db@alpha'],
      prepares,
      requestedNodes,
      change: ['db@alpha halt'],
    },
    {
      what: 'a node that is receiving one package does not start a prepared move of another',
      packages: [makePackage('web'), makePackage('db')],
      placements: ['web@beta from alpha', 'db@beta'],
      prepares,
      requestedNodes: { web: 'beta', db: 'gamma' },
      change: ['db@beta halt'],
    },
    {
      what: 'the package returns if the target dies before it was told to start',
      ...moving,
      nodes: { beta: lost },
      sourceNodes: { web: 'alpha' },
      prepares,
      change: ['web@alpha'],
    },
    {
      what: 'the package returns if the target does not store the new placement',
      ...moving,
      nodes: { beta: { hasStored: false, isBehind: true } },
      sourceNodes: { web: 'alpha' },
      prepares,
      change: ['web@alpha'],
    },
    {
      what: 'the package does not return if the target dies and the source cannot write its state',
      ...moving,
      nodes: { alpha: { stores: false }, beta: lost },
      sourceNodes: { web: 'alpha' },
      prepares,
      change: [],
    },
    {
      what: 'if the target dies after it was told to start, the package waits for its lease to expire',
      ...moving,
      nodes: { beta: lost },
      prepares,
      change: [],
    },
  ])(
    'a two-phase package move, which records the target before the source stops, is used, completed or undone only when safe: $what',
    ({ change, ...setup }) => expect(placementChangesFor(setup)).toEqual(change),
  );
});
