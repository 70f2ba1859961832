/** A package's `drill`: how often it is moved there and back for practice. */
import type { Ms } from '../time.js';

export const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;

export interface DrillPlan {
  everyMs: Ms;
  /** The longest outage that each of the two moves may cause. Absent: it follows from the package's programs. */
  withinMs?: Ms;
  /** From the announcement to the first move. */
  noticeMs: Ms;
  /** How long the standby has to serve before the package goes back. */
  stayMs: Ms;
  /** On which days a drill may begin. Absent: on all. */
  days?: (typeof WEEKDAYS)[number][];
  /** From the first hour until before the second, which may be one of the next day. Absent: at all hours. */
  hours?: [number, number];
  /** Of `days` and `hours`. The hosts' own zones may differ, and all nodes have to agree. */
  zone: string;
}

export const NOTICE_MS: Ms = 60_000;
export const STAY_MS: Ms = 5000;
/** Of `notice` and of `stay`. */
export const WAIT_MAX_MS: Ms = 3_600_000;
