/**
 * Keeps the recovery of a shared backend from moving a package. The nodes notice it at different times, so a node that
 * failed together with another does not claim to be healthier until that one has had the time to pass too.
 */

import type { HealthCheck } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import type { HealthCheckState } from '../state.js';

/** Records the first pass after a failed attempt. `failure` is the highest known number of a failure of the package. */
export function beginRecovery(check: HealthCheck, checkState: HealthCheckState, failure: number, now: Ms): void {
  // A failing required check stops the package, so waiting would only prolong the outage.
  if (check.required || check.weight !== undefined) return;
  // Occasional failed attempts must not postpone a failover forever.
  if (checkState.passes === true && checkState.recovery?.failure === failure && checkState.recovery.hasWaited) return;
  checkState.recovery = {
    failure,
    // Another node's attempt may still be waiting for the backend. A local crash has no such effect on other nodes.
    sharedUntil: checkState.goneSince === undefined ? now + check.timeoutMs : now,
    until: now + check.rise * check.everyMs + check.timeoutMs,
    hasWaited: false,
  };
}

/**
 * Returns whether a pass must not yet count against the nodes that fail. If so, it schedules an attempt for the end of
 * the wait. A failure that is newer than the recovery has another cause, and is never waited for.
 */
export function awaitPeerRecovery(checkState: HealthCheckState, now: Ms): boolean {
  const { recovery } = checkState;
  if (recovery === undefined || now >= recovery.until) return false;
  if (now < recovery.sharedUntil) recovery.failure = Math.max(recovery.failure, checkState.begunWith);
  if (checkState.begunWith > recovery.failure) return false;
  recovery.hasWaited = true;
  checkState.dueAt = Math.min(checkState.dueAt, recovery.until);
  return true;
}
