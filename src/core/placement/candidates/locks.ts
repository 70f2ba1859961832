/**
 * Identifies the lock on a package or node. Locks are stored in the cluster state, where the coordinator counts their
 * remaining time down, so that no clocks need to be compared.
 */

import type { Ms } from '../../../base/time.js';
import {
  formatStateVersion,
  type OperatorLock,
  type OperatorOverrides,
} from '../../membership/replication/cluster-state.js';
import type { Reason } from '../../reporting/reason.js';
import type { LockStatus } from '../../status.js';
import type { PlacementStageContext, ClusterSnapshot } from '../state.js';

export type LockKey = `${'package' | 'node'} ${string}`;

/**
 * The interval at which a lock's remaining time is updated. A coordinator that restarts loses at most this much of the
 * countdown.
 */
const COUNTDOWN_STEP_MS: Ms = 60_000;
/** The maximum length of all locks as JSON. A disk arbiter has room for that even if every character is escaped. */
const LOCKS_LENGTH_MAX = 5000;

/** Returns the lock on a package or node, or null if it is not locked. */
export function findLock({ locks }: OperatorOverrides, key: LockKey): Reason | null {
  const lock = locks?.[key];
  if (lock === undefined) return null;
  const [what, name] = key.split(' ') as [LockStatus['what'], string];
  return { code: 'locked', what, name, owner: lock.owner, reason: lock.reason };
}

/** Returns the orders with that lock set, or with it removed if `lock` is null. */
export function withLock(
  { locks: before, ...overrides }: OperatorOverrides,
  key: string,
  lock: OperatorLock | null,
): OperatorOverrides {
  const locks = { ...before };
  if (lock === null) delete locks[key];
  else locks[key] = lock;
  return Object.keys(locks).length === 0 ? overrides : { ...overrides, locks };
}

/** Returns the lock with a duration of `forMs`. If that is undefined, the lock lasts until it is released. */
export function withLockDuration(
  { clusterState }: ClusterSnapshot,
  lock: OperatorLock,
  forMs: Ms | undefined,
): OperatorLock {
  return forMs === undefined ? lock : { ...lock, left: { ms: forMs, from: formatStateVersion(clusterState.version) } };
}

export function areLocksWithinSizeLimit({ locks }: OperatorOverrides): boolean {
  return JSON.stringify(locks).length <= LOCKS_LENGTH_MAX;
}

const conditionOf = (key: string, from: string): string => `locked ${key} ${from}`;

export function withLockTimeRemainingUpdated(
  snapshot: ClusterSnapshot,
  overrides: OperatorOverrides,
): OperatorOverrides {
  for (const [key, { left, ...details }] of Object.entries(overrides.locks ?? {})) {
    if (left === undefined || !snapshot.lasts(conditionOf(key, left.from), Math.min(left.ms, COUNTDOWN_STEP_MS))) {
      continue;
    }
    const forMs = left.ms - COUNTDOWN_STEP_MS;
    overrides = withLock(overrides, key, forMs > 0 ? withLockDuration(snapshot, details, forMs) : null);
  }
  return overrides;
}

export function lockStatuses({ state, now }: PlacementStageContext, { locks = {} }: OperatorOverrides): LockStatus[] {
  return Object.entries(locks).map(([key, { left, owner, reason, adopts }]) => {
    const [what, name] = key.split(' ') as [LockStatus['what'], string];
    const until = left && (state.since[conditionOf(key, left.from)] ?? now) + left.ms;
    return { what, name, owner, reason, ...(adopts && { adopts }), ...(until !== undefined && { until }) };
  });
}
