/**
 * Rehearses the loss or the halt of a node with the real placement rules. Where packages compete for room, the outcome depends on the
 * order in which they arrive and on who makes way, which no test of one package and one node can tell.
 */

import { memoizeByObject } from '../../../base/computed-once.js';
import { BLANK_VERSION, type ClusterState } from '../../membership/replication/cluster-state.js';
import { exclusionMap } from '../candidates/eligibility.js';
import { decidePlacements } from '../decision.js';
import type { ClusterSnapshot, NodeSnapshot } from '../state.js';

type Placements = ClusterState['placements'];

/** An eviction, a move of its dependents and the start of each of them take one round each. */
const ROUNDS_MAX = 16;

/** Returns whether some package could be refused by a node because of the other packages. */
export function isRoomScarce({ packages, capacities }: ClusterSnapshot): boolean {
  const demandOn = (node: string): number =>
    packages.reduce((sum, { nodes, weight }) => sum + (nodes.includes(node) ? weight : 0), 0);
  return exclusionMap(packages).size > 0 || Object.entries(capacities).some(([node, size]) => demandOn(node) > size);
}

/** Returns the snapshot in which every order has been carried out, and every wait is over. */
function settledSnapshot(snapshot: ClusterSnapshot, placements: Placements, lost?: string): ClusterSnapshot {
  const { packages, clusterState, memory } = snapshot;
  const nodes = Object.entries(snapshot.nodes).map(([node, known]): [string, NodeSnapshot] => {
    const jobs = { ...known.jobs };
    for (const { name } of packages) {
      const isHere = node !== lost && placements[name]?.node === node && placements[name].state === 'run';
      if (isHere) jobs[name] = { state: 'running', epoch: null, held: true };
      else if (jobs[name]?.failure === undefined) jobs[name] = { state: 'halted', epoch: null, held: false };
    }
    return [node, { ...known, jobs, hasStored: true, ...(node === lost && { health: 'lost' }) }];
  });
  // A back-off only delays a failover, and the caller has dealt with `stopAfterMoves`.
  const overrides = Object.entries(clusterState.orders.packages).map(
    ([name, it]) => [name, { ...it, failovers: undefined }] as const,
  );
  return {
    ...snapshot,
    nodes: Object.fromEntries(nodes),
    clusterState: {
      ...clusterState,
      placements,
      orders: { ...clusterState.orders, packages: Object.fromEntries(overrides) },
    },
    released: Object.fromEntries(packages.map(({ name }) => [name, true])),
    sourceNodes: {},
    otherUsers: {},
    reachability: {},
    memory: { ...memory, requestedNodes: {} },
    mayPrepare: () => false,
    canRelay: () => false,
    lasts: () => true,
    wakeAt: () => {},
  };
}

/** Returns the state at which the cluster would arrive under the snapshot's orders, and without the node `lost`. */
export function rehearsePlacements(snapshot: ClusterSnapshot, lost?: string): ClusterSnapshot {
  const withoutMoves = Object.entries(snapshot.clusterState.placements).map(
    ([name, { node, state, epoch }]) => [name, { node, state, epoch }] as const,
  );
  let settled = settledSnapshot(snapshot, Object.fromEntries(withoutMoves), lost);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const changes = Object.entries(decidePlacements(settled, settled.clusterState.orders).change);
    if (changes.length === 0) break;
    const placements = { ...settled.clusterState.placements };
    for (const [name, { node, state }] of changes) placements[name] = { node, state, epoch: BLANK_VERSION };
    settled = settledSnapshot(snapshot, placements, lost);
  }
  return settled;
}

/** The rehearsals are costly in a large cluster, and the status is read every second. */
const rehearsals = memoizeByObject((_: ClusterState): { inputs: string; byNode: Record<string, ClusterSnapshot> } => ({
  inputs: '',
  byNode: {},
}));

/** Returns a function that gives the state at which the cluster would arrive after the loss of a node. */
export function rehearseNodeLosses(snapshot: ClusterSnapshot): (lost: string) => ClusterSnapshot {
  const { nodes, memory, packages, capacities, clusterState } = snapshot;
  const known = rehearsals(clusterState);
  const inputs = JSON.stringify([nodes, memory.failed, memory.prerequisites?.of, packages.length, capacities]);
  if (inputs !== known.inputs) Object.assign(known, { inputs, byNode: {} });
  const { byNode } = known;
  return (lost) => (byNode[lost] ??= rehearsePlacements(snapshot, lost));
}
