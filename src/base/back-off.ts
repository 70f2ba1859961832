/** Computes every delay that doubles: before a retry, before a repair, and before a node or an interface is used again. */

import type { Ms } from './time.js';

const TIMES_UNTIL_ALARM = 3;
const HOLD_FIRST: Ms = 1000;
const HOLD_LONGEST: Ms = 60_000;
/**
 * The back-off starts over if no repair is needed for this long after its last delay, because the program that kept
 * undoing baton's changes counts as gone.
 */
export const REPAIR_BACK_OFF_RESET_MS: Ms = 60_000;

/** Returns the delay before the next attempt. `failures` is the number of failures before the current one. */
export function backOffDelayMs(failures: number, first: Ms, longest: Ms): Ms {
  return Math.min(first * 2 ** failures, longest);
}

/** Returns the delay that follows `previous`, for callers that store the delay instead of a count. 0 starts over. */
export function nextBackOffMs(previous: Ms, first: Ms, longest: Ms): Ms {
  return previous === 0 ? first : backOffDelayMs(1, previous, longest);
}

/**
 * Returns when to repair a change that another program has undone `times` times in a row. The first repairs are
 * immediate, and later ones are increasingly delayed and raise an alarm.
 */
export function repairBackOff(times: number, now: Ms): { holdUntil: Ms; isAlarming: boolean } {
  const over = times - TIMES_UNTIL_ALARM;
  if (over < 0) return { holdUntil: now, isAlarming: false };
  return { holdUntil: now + backOffDelayMs(over, HOLD_FIRST, HOLD_LONGEST), isAlarming: true };
}
