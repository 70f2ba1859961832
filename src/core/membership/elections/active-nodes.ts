/** Determines which nodes are active, because they run packages. */

import { memoizeByObject } from '../../../base/computed-once.js';
import type { ClusterState } from '../replication/cluster-state.js';
import type { MembershipContextWithoutActions } from '../state.js';

/** Counts the packages that should run on each node. Nodes without any are left out. */
export const packageCountsByNode = memoizeByObject(({ placements }: ClusterState): ReadonlyMap<string, number> => {
  const counts = new Map<string, number>();
  for (const { node, state } of Object.values(placements)) {
    if (node !== null && state === 'run') counts.set(node, (counts.get(node) ?? 0) + 1);
  }
  return counts;
});

export function runsAnyPackage({ env: { jobs } }: MembershipContextWithoutActions): boolean {
  for (const name in jobs) if (jobs[name]!.state === 'running') return true;
  return false;
}
