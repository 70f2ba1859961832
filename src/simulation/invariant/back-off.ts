/** Restates the documented rules of flap damping, so that the invariants do not have to trust src/core/placement/policies/damping.ts. */

import type { Package } from '../../base/cluster.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import type { Ms } from '../../base/time.js';
import type { NodeEvent } from './invariant.js';

export type FailureKind = 'node' | 'service';

const FIRST_MS: Ms = 1000;
export const LONGEST_BACK_OFF_MS: Ms = 60_000;

const NODE_FAILURES = ['node-lost', 'no-answer', 'cannot-store', 'net-down'];
const SERVICE_FAILURES = ['check-failed', 'program-failed', 'not-started', 'loses-lease', 'gives-way', 'rallies'];

/** Returns whether the event moves a package to another node, or retries it on the same one, without an operator. */
export function isFailover({ event, from, to, cause }: NodeEvent): boolean {
  if (event !== 'placed' || to === 'halt' || (from === to && cause !== 'program-failed')) return false;
  return cause === 'node-left' || NODE_FAILURES.includes(cause) || SERVICE_FAILURES.includes(cause);
}

/** Returns the kind of back-off that applies to a failover with this cause, or null if it is never delayed. */
export function failoverBackOffKindForCause(pkg: Package, cause: string): FailureKind | null {
  const followsLeader = pkg.checks?.some(({ leader }) => leader) ?? false;
  if (NODE_FAILURES.includes(cause)) return programsInStartOrder(pkg).length > 0 && !followsLeader ? 'node' : null;
  return SERVICE_FAILURES.includes(cause) && !(followsLeader && cause === 'check-failed') ? 'service' : null;
}

/** Returns the back-off (the delay before the next failover) after `count` consecutive failovers of one kind. */
export function backOffMs({ movesWindowMs }: Package, count: number): Ms {
  return count === 0 ? 0 : Math.min(FIRST_MS * 2 ** (count - 1), LONGEST_BACK_OFF_MS, movesWindowMs);
}

/**
 * Counts the failovers in the event logs of all nodes. Some of them are never committed, so the real counts and the
 * real back-off can be lower, but not higher.
 */
export class FailoverCounts {
  readonly #byPackage = new Map<string, Record<FailureKind, number>>();

  add(pkg: Package, cause: string): void {
    const counts = this.#byPackage.get(pkg.name) ?? { node: 0, service: 0 };
    const kind = failoverBackOffKindForCause(pkg, cause);
    if (kind !== null) counts[kind]++;
    this.#byPackage.set(pkg.name, counts);
  }

  /** Returns the longest back-off that can delay the next failover. A failed service never delays leaving a dead node. */
  longestBackOffMs(pkg: Package, isNodeDead: boolean): Ms {
    const { node = 0, service = 0 } = this.#byPackage.get(pkg.name) ?? {};
    return backOffMs(pkg, isNodeDead ? node : Math.max(node, service));
  }
}
