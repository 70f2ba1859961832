/** Tests that the cluster state records why each package is on its node, as far as space allows. */

import { describe, expect, it } from 'vitest';
import type { Cluster } from '../../../../src/base/cluster.js';
import { clusterStateBytesMax } from '../../../../src/core/membership/replication/cluster-state-size.js';
import {
  parseClusterState,
  type ClusterState,
  type Placement,
  type PlacementReason,
} from '../../../../src/core/membership/replication/cluster-state.js';
import { placementReasons, withPlacementReasons } from '../../../../src/core/membership/replication/reasons.js';

const EPOCH = { term: 1, revision: 2 };
const LOST: PlacementReason = { cause: 'node-lost', text: 'alpha is lost' };
const FAILED: PlacementReason = { cause: 'not-started', text: 'the package did not start on beta' };

function clusterOf(names: readonly string[]): Cluster {
  const nodes = ['alpha', 'beta', 'gamma'].map((name) => ({ name, nets: [] }));
  return { nodes, packages: names.map((name) => ({ name })), digest: 'd'.repeat(64) } as unknown as Cluster;
}

function documentWith(placed: Record<string, string | null>): ClusterState {
  const placements = Object.fromEntries(
    Object.entries(placed).map(([name, node]) => [name, { node, epoch: EPOCH, state: 'run' as const }]),
  );
  const orders = { clusterHalted: false, haltedNodes: [], removedNodes: [], packages: {} };
  const voters = { next: [{ name: 'alpha', storageId: 'a'.repeat(32) }] };
  return { version: EPOCH, voters, placements, orders, digest: 'd'.repeat(64) };
}

/** Returns the cluster state after the packages in `to` have been placed on their nodes for the given reason. */
function moved(
  before: ClusterState,
  to: Record<string, string>,
  why: PlacementReason,
  state: 'run' | 'halt' = 'run',
): ClusterState {
  const names = Object.keys(before.placements);
  const changed = Object.entries(to).map(([name, node]): [string, Placement] => [
    name,
    { ...before.placements[name], node, epoch: EPOCH, state },
  ]);
  const next: ClusterState = { ...before, placements: { ...before.placements, ...Object.fromEntries(changed) } };
  return withPlacementReasons(
    clusterOf(names),
    before,
    next,
    Object.fromEntries(Object.keys(to).map((name) => [name, why])),
  );
}

describe('placement reasons', () => {
  it('a placement keeps its latest reason and the reason why the package came to its node', () => {
    const there = moved(documentWith({ web: 'alpha' }), { web: 'beta' }, LOST);
    expect(placementReasons(there, 'web')).toEqual([{ ...LOST, from: 'alpha' }]);
    const halted = moved(there, { web: 'beta' }, { cause: 'package-halted', text: 'an operator halted it' }, 'halt');
    expect(placementReasons(halted, 'web').map(({ cause }) => cause)).toEqual(['package-halted', 'node-lost']);
    const again = moved(halted, { web: 'beta' }, { cause: 'resumed', text: '' });
    expect(placementReasons(again, 'web').map(({ cause }) => cause)).toEqual(['resumed', 'node-lost']);
    expect(Object.keys(again.reasons!)).toHaveLength(2);
    expect(placementReasons(moved(again, { web: 'gamma' }, FAILED), 'web')).toEqual([{ ...FAILED, from: 'beta' }]);
  });

  it('packages that move for the same reason share one stored reason, and other placements are unchanged', () => {
    const before = moved(documentWith({ web: 'alpha', mail: 'alpha', store: 'gamma' }), { store: 'beta' }, FAILED);
    const after = moved(before, { web: 'beta', mail: 'beta' }, LOST);
    expect(after.placements['store']).toBe(before.placements['store']);
    expect(Object.values(after.reasons!)).toEqual([
      { ...FAILED, from: 'gamma' },
      { ...LOST, from: 'alpha' },
    ]);
  });

  it('the cluster state never exceeds its size limit, and the newest placement reasons are kept', () => {
    const names = Array.from({ length: 60 }, (_, i) => `p${i}`);
    const room = clusterStateBytesMax(clusterOf(names));
    let clusterState = documentWith(Object.fromEntries(names.map((name) => [name, 'alpha'])));
    for (const name of names) {
      clusterState = moved(
        clusterState,
        { [name]: 'beta' },
        { cause: 'not-started', text: `${name} ${'x'.repeat(500)}` },
      );
      expect(JSON.stringify(clusterState).length).toBeLessThanOrEqual(room);
      expect(placementReasons(clusterState, name)).toHaveLength(1);
    }
  });

  it.each(['probe-failed', 'moved-back'])('packages that stop for the cause %s keep it when room is short', (cause) => {
    const names = Array.from({ length: 60 }, (_, i) => `p${i}`);
    let clusterState = documentWith(Object.fromEntries(names.map((name) => [name, 'alpha'])));
    for (const name of names) {
      clusterState = moved(clusterState, { [name]: 'alpha' }, { cause, text: `${name} ${'x'.repeat(500)}` }, 'halt');
    }
    clusterState = moved(clusterState, { p0: 'beta' }, LOST);
    expect(JSON.stringify(clusterState).length).toBeLessThanOrEqual(clusterStateBytesMax(clusterOf(names)));
    expect(placementReasons(clusterState, 'p0')).toEqual([{ ...LOST, from: 'alpha' }]);
    for (const name of names.slice(1)) expect(placementReasons(clusterState, name)).toMatchObject([{ cause }]);
  });

  it('a malformed placement reason is ignored without affecting the placement, and a cluster state without reasons is still readable', () => {
    const clusterState = moved(documentWith({ web: 'alpha', mail: 'alpha' }), { web: 'beta' }, LOST);
    expect(parseClusterState(JSON.parse(JSON.stringify(clusterState)))).toEqual(clusterState);
    const damaged = { ...clusterState, reasons: { 0: 'lost' } };
    expect(placementReasons(parseClusterState(damaged)!, 'web')).toEqual([]);
    expect(parseClusterState(damaged)!.placements['web']).toMatchObject({ node: 'beta', state: 'run' });
    const older = documentWith({ web: 'alpha' });
    expect(parseClusterState(older)).toEqual(older);
  });
});
