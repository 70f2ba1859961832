/** Defines a package's `drill` settings, which schedule test moves to a standby and back. */

import type { Ms } from '../time.js';

export const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;

export interface DrillPlan {
  everyMs: Ms;
  /** The longest outage that each of the two moves may cause. If absent, it is derived from the package's programs. */
  withinMs?: Ms;
  /** The time from the drill's announcement to its first move. */
  noticeMs: Ms;
  /** How long the standby must serve before the package moves back. */
  stayMs: Ms;
  /** The weekdays on which a drill may begin. If absent, all days are allowed. */
  days?: (typeof WEEKDAYS)[number][];
  /**
   * The hours in which a drill may begin, from the first up to but excluding the second, which may be on the next day.
   * If absent, all hours are allowed.
   */
  hours?: [number, number];
  /**
   * The time zone of `days` and `hours`. It is configured because the hosts' own zones may differ and all nodes must
   * agree.
   */
  zone: string;
}

export const DRILL_NOTICE_DEFAULT_MS: Ms = 60_000;
export const DRILL_STAY_DEFAULT_MS: Ms = 5000;
/** The maximum value of a drill's `notice` and `stay` settings. */
export const DRILL_WAIT_MAX_MS: Ms = 3_600_000;
