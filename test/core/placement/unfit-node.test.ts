/**
 * Tests nodes that are online but not eligible to run a package: packages there leave, and packages on their way there
 * go elsewhere.
 */

import { describe, expect, test } from 'vitest';
import { whyPackageWillNotRun } from '../../../src/core/placement/decision.js';
import { planRequest } from '../../../src/core/placement/requests/request-planning.js';
import { placementChangesFor, makePackage, makeSnapshot, type PlacementCase, type SnapshotSetup } from './snapshots.js';

const full = { stores: false };
const silent = { answers: false };
const slow = { keepsLease: false };
const behind = { hasStored: false, isBehind: true };
/** A node that has not confirmed storing the latest state yet, but is not overdue. */
const storing = { hasStored: false };
const lost = { health: 'lost' as const };
const placements = ['web@alpha'];
const halting = ['web@alpha halt'];
const released = ['web'];
const requestedNodes = { web: 'gamma' };

describe('choosing a target when some nodes are not eligible', () => {
  test.each<PlacementCase>([
    { what: 'a node that cannot write to its disk is skipped', nodes: { alpha: full }, change: ['web@beta'] },
    { what: 'a node that does not answer the coordinator is skipped', nodes: { alpha: silent }, change: ['web@beta'] },
    { what: 'a node that keeps losing its lease is skipped', nodes: { alpha: slow }, change: ['web@beta'] },
    {
      what: 'a node that keeps losing its lease is used as a last resort',
      nodes: { alpha: slow, beta: lost, gamma: full },
      change: ['web@alpha'],
    },
    {
      what: 'a node that has not stored the stop order after a heartbeat is skipped',
      placements: halting,
      released,
      requestedNodes,
      nodes: { gamma: behind },
      change: ['web@alpha'],
    },
    {
      what: 'a move waits briefly for the target to confirm that it stored the stop order',
      placements: halting,
      released,
      requestedNodes,
      nodes: { gamma: storing },
      change: [],
    },
    {
      what: 'a failover from an offline node does not wait for the target to confirm storing the state',
      placements,
      released,
      nodes: { alpha: lost, beta: storing },
      change: ['web@beta'],
    },
  ])(
    'a node that is unresponsive, unstable or unable to write its state is avoided as the target for a package: $what',
    ({ change, ...told }) => expect(placementChangesFor(told)).toEqual(change),
  );
});

describe('packages that already run on an ineligible node', () => {
  test.each<PlacementCase>([
    {
      what: 'is not ordered to stop on a node that cannot store the order',
      placements,
      nodes: { alpha: full },
      change: [],
    },
    {
      what: 'leaves a node that cannot write its state once the lease has expired',
      placements,
      released,
      nodes: { alpha: full },
      change: ['web@beta'],
    },
    {
      what: 'leaves a node that does not answer the coordinator once the lease has expired',
      placements,
      released,
      nodes: { alpha: silent },
      change: ['web@beta'],
    },
    {
      what: 'leaves a node that keeps losing its lease',
      placements,
      nodes: { alpha: slow },
      change: ['web@alpha halt'],
    },
    {
      what: 'stays for a grace period on a node that keeps losing its lease',
      placements,
      nodes: { alpha: slow },
      young: /loses-lease/,
      change: [],
    },
    {
      what: 'stays if all nodes keep losing their leases',
      placements,
      nodes: { alpha: slow, beta: slow, gamma: slow },
      change: [],
    },
    {
      what: 'stays on an unstable node during the back-off',
      placements,
      nodes: { alpha: slow },
      overrides: { packages: { web: { failovers: { count: 3, kind: 'service', backOffMs: 4000 } } } },
      change: [],
    },
    {
      what: 'stays on a node that merely lacks the latest cluster state',
      placements,
      nodes: { alpha: behind },
      change: [],
    },
    {
      what: 'leaves a dead node though an operator has just sent it there',
      placements: ['web@gamma'],
      released,
      requestedNodes,
      nodes: { gamma: lost },
      change: ['web@alpha'],
    },
    {
      what: 'leaves a node that cannot write its state, even if an operator just chose that node',
      placements: ['web@gamma'],
      released,
      requestedNodes,
      nodes: { gamma: full },
      change: ['web@alpha'],
    },
    {
      what: 'stays on the node that an operator chose while that node is only suspect',
      placements: ['web@gamma'],
      requestedNodes,
      nodes: { gamma: { health: 'suspect' } },
      change: [],
    },
    {
      what: 'is not stopped while its node is suspect, because the reports of that node are stale',
      placements,
      nodes: { alpha: { health: 'suspect', ...slow } },
      change: [],
    },
    {
      what: 'is stopped on a suspect node if an operator requests it',
      placements,
      nodes: { alpha: { health: 'suspect' } },
      overrides: { packages: { web: { halted: true } } },
      change: ['web@alpha halt'],
    },
  ])(
    'a package is moved off an unreliable node only when that is safe and useful: the package $what',
    ({ change, ...told }) => expect(placementChangesFor(told)).toEqual(change),
  );

  test('the dependents of a package are not stopped either while their node is suspect', () => {
    const packages = [makePackage('db'), makePackage('web', { dependsOn: ['db'] })];
    const told: SnapshotSetup = { packages, placements: ['db@alpha', 'web@alpha'] };
    expect(placementChangesFor({ ...told, nodes: { alpha: slow } })).toEqual(['web@alpha halt']);
    expect(placementChangesFor({ ...told, nodes: { alpha: { health: 'suspect', ...slow } } })).toEqual([]);
  });

  test('a package with dependents fails over from a node that cannot store new orders', () => {
    const packages = [makePackage('db'), makePackage('web', { dependsOn: ['db'] })];
    const told: SnapshotSetup = { packages, placements: ['db@alpha', 'web@alpha'], released: ['db', 'web'] };
    expect(placementChangesFor({ ...told, nodes: { alpha: full } })).toContain('db@beta');
  });
});

describe('operator requests that involve ineligible nodes', () => {
  const move = { ask: 'package-move', package: 'web', to: 'gamma' } as const;
  const planMove = (told: SnapshotSetup): unknown =>
    planRequest(makeSnapshot({ placements, ...told }), { node: 'alpha', request: move, at: {} });
  const refused = (why: string): unknown => ({ code: 'no-destination', refused: `gamma cannot take over web: ${why}` });

  test('a refused move tells the operator why the target node is not eligible', () => {
    expect(planMove({ nodes: { gamma: full } })).toEqual(refused('gamma cannot write to its state directory'));
    expect(planMove({ nodes: { gamma: silent } })).toEqual(
      refused('gamma is online, but does not answer the coordinator'),
    );
    const dying = { ...silent, health: 'suspect' as const };
    expect(planMove({ nodes: { gamma: dying } })).toEqual(refused('gamma does not answer the coordinator'));
    expect(planMove({ nodes: { gamma: slow } })).toEqual(
      refused('gamma keeps losing its lease. To move anyway, add --force'),
    );
    expect(planMove({ nodes: { gamma: behind } })).toEqual(
      refused('gamma has not saved the latest cluster state yet. To move anyway, add --force'),
    );
  });

  test('an operator may move a package between nodes that keep losing their leases, and may start a stopped package on one', () => {
    expect(planMove({ nodes: { alpha: slow, gamma: slow } })).toHaveProperty('plan');
    expect(planMove({ placements: halting, nodes: { gamma: slow } })).toHaveProperty('plan');
  });

  test('a move is reported as failed when the target node dies or the package does not start there', () => {
    const at = (told: SnapshotSetup): unknown =>
      whyPackageWillNotRun(makeSnapshot({ placements: ['web@gamma'], ...told }), 'web', 'gamma');
    expect(at({})).toBeNull();
    expect(at({ nodes: { gamma: lost } })).toEqual({ code: 'node-health', node: 'gamma', health: 'lost' });
    const jobs = { web: { state: 'starting' as const, epoch: null, held: true } };
    expect(at({ nodes: { gamma: { jobs } } })).toEqual({ code: 'not-started', node: 'gamma' });
    expect(at({ nodes: { gamma: { jobs } }, young: /not-running/ })).toBeNull();
  });
});
