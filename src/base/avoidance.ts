/**
 * Defines how baton avoids a node or an interface after a fault. A stage stores a `Hold` for whatever it avoids for a
 * time, and reports everything that it avoids as an `Avoidance`.
 */

import { backOffDelayMs } from './back-off.js';
import type { Ms } from './time.js';

/** It is kept after its end, so that the next hold can be longer. `times` counts the holds in a row. */
export interface Hold {
  until: Ms;
  times: number;
}

/** Returns the hold that follows `previous`, and lasts twice as long up to `longestMs`. */
export function nextHold(previous: Hold | undefined, now: Ms, firstMs: Ms, longestMs = firstMs): Hold {
  const times = previous?.times ?? 0;
  return { until: now + backOffDelayMs(times, firstMs, longestMs), times: times + 1 };
}

export function isHeld(hold: Hold | undefined, now: Ms): boolean {
  return hold !== undefined && now < hold.until;
}

/** The bans, which keep a package off a node unless it would otherwise stay down. */
export type BanCause = 'program-failed' | 'was-unreachable' | 'start-failed-before';
type MoveLimitCause =
  | 'no-failback'
  | 'moves-max'
  | 'failover-delayed'
  | 'failover-limit'
  | 'move-did-not-help'
  | 'move-backs-off';
type NodeCause = 'loses-lease' | 'net-lossy' | 'net-recently-lossy';
type NicCause = 'flapping' | 'nic-lossy' | 'nic-recently-lossy' | 'switch-failed';

export interface Avoidance {
  cause: BanCause | MoveLimitCause | NodeCause | NicCause;
  /** It is set if only this package is affected. `package reset-failed` ends exactly these avoidances. */
  package?: string;
  /** It is absent if the package avoids moving at all. */
  node?: string;
  net?: string;
  nic?: string;
  /** It ends after the `time` in `remainingMs`, on a `reset`, with the `recovery` from its fault, or at a time that only its `node` knows. */
  ends: 'time' | 'reset' | 'recovery' | 'node';
  remainingMs?: Ms;
  /** How often it has happened, if this node knows. */
  times?: number;
}

/** Returns the end of an avoidance. The hold is undefined if another node keeps it. */
export function endOf(hold: Hold | undefined, now: Ms): Pick<Avoidance, 'ends' | 'remainingMs' | 'times'> {
  if (hold === undefined) return { ends: 'node' };
  return { ends: 'time', remainingMs: Math.max(0, Math.ceil(hold.until - now)), times: hold.times };
}

/** Returns the avoidance of a local NIC that results from a hold. The list is empty if the hold is over. */
export function heldNic(
  cause: NicCause,
  where: { node: string; nic: string },
  hold: Hold | undefined,
  now: Ms,
): Avoidance[] {
  return isHeld(hold, now) ? [{ cause, ...where, ...endOf(hold, now) }] : [];
}
