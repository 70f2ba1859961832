/** What this node knows of the programs that it runs, plain data. */
import type { Cause } from '../../cause.js';
import type { Ms, ProgramRun } from '../../input.js';
import type { ProgramStatus } from '../../status.js';

/** A run as the keeper told of it last, and what this daemon has made of it. */
export interface Run extends ProgramRun {
  /** Of a start: what the journal says of its program, and since when. Absent: an earlier daemon started it. */
  told?: { state: ProgramStatus['state']; at: Ms };
  /** Its processes were told to end; `at-once`: without TERM. */
  ending?: 'gently' | 'at-once';
  /** Of a start: the program has failed, and that was counted. */
  hasFailed?: true;
  /** Of a start: the program is killed before it is halted (`onFailure: kill`). */
  isDoomed?: true;
  /** Of a start: when its monitor is due, and how often in a row that gave no answer. */
  monitorAt?: Ms;
  silences?: number;
}

/** Of one package. */
export interface Course {
  /** The starts of its programs that are not halted yet, and the commands that run for them. */
  runs: Run[];
  /** Program's id → when it was restarted, within its `restartWindow`. */
  restarts: Record<string, Ms[]>;
  /** No program starts before: one that dies at once must not keep the host busy. */
  startAt: Ms;
  /** Why programs are started or halted now; null: because of the placement. */
  cause: Cause | null;
  /** How a program failed last, in words; empty: none did since the daemon's start. */
  lastFailure: string;
  /** Until then a failure keeps the package from this node. */
  barredUntil: Ms;
}

/** By package, those of a former cluster file among them. */
export type Courses = Record<string, Course>;

export function courseIn(courses: Courses, name: string): Course {
  return (courses[name] ??= { runs: [], restarts: {}, startAt: 0, cause: null, lastFailure: '', barredUntil: 0 });
}
