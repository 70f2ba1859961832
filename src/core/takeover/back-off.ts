/** How long to wait before something that failed, or was undone by somebody else, is done again: twice as long each time. */
import type { Ms } from '../input.js';

const TIMES_UNTIL_ALARM = 3;
const HOLD_FIRST: Ms = 1000;
const HOLD_LONGEST: Ms = 60_000;
/** Nothing to mend for so long after the last hold: the rival is gone. */
export const QUIET: Ms = 60_000;

/** `failures`: how many there were before this one. */
export function pauseAfter(failures: number, first: Ms, longest: Ms): Ms {
  return Math.min(first * 2 ** failures, longest);
}

/**
 * Something else has undone our work for the `times`th time in a row. The first times it is put right at once; then ever later,
 * and with an alarm.
 */
export function holdOff(times: number, now: Ms): { holdUntil: Ms; isAlarming: boolean } {
  const over = times - TIMES_UNTIL_ALARM;
  if (over < 0) return { holdUntil: now, isAlarming: false };
  return { holdUntil: now + pauseAfter(over, HOLD_FIRST, HOLD_LONGEST), isAlarming: true };
}
