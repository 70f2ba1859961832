/**
 * Rule F15: keeps a revision in the cluster state while the coordinator has only an older file. The revision is
 * suspended, and a coordinator that runs it resumes it with the state that the older file has no place for.
 */

import type { ClusterState } from './cluster-state.js';

/**
 * Returns `adapted`, which is `clusterState` reduced to the older file, with the revision suspended. `before` is set aside,
 * because it would let a lease of the older file survive the revision's activation (rule F3).
 */
export function withRevisionSuspended(clusterState: ClusterState, adapted: ClusterState): ClusterState {
  const { before, barred, ...revision } = clusterState.file!;
  const suspended = {
    ...(before && { before }),
    ...(barred && { barred }),
    placements: entriesMissingFrom(adapted.placements, clusterState.placements),
    packages: entriesMissingFrom(adapted.orders.packages, clusterState.orders.packages),
    locks: entriesMissingFrom(adapted.orders.locks ?? {}, clusterState.orders.locks ?? {}),
  };
  return { ...adapted, file: { ...revision, suspended } };
}

export function withRevisionResumed(clusterState: ClusterState): ClusterState {
  if (clusterState.file?.suspended === undefined) return clusterState;
  const { suspended, ...revision } = clusterState.file;
  const { placements, packages, locks, ...change } = suspended;
  const { orders: overrides } = clusterState;
  return {
    ...clusterState,
    placements: { ...placements, ...clusterState.placements },
    orders: {
      ...overrides,
      packages: { ...packages, ...overrides.packages },
      ...(Object.keys(locks).length > 0 && { locks: { ...locks, ...overrides.locks } }),
    },
    file: { ...revision, ...change },
  };
}

function entriesMissingFrom<T>(kept: Record<string, T>, all: Record<string, T>): Record<string, T> {
  return Object.fromEntries(Object.entries(all).filter(([name]) => !Object.hasOwn(kept, name)));
}
