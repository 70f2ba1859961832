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
  /** Of a start: check level → when its monitor is to go so deep again; and the level of its last monitor. */
  deepAt?: Record<string, Ms>;
  depth?: number;
  /** Of a start: by when the program has to report, and what it said when it reported a failure. */
  reportBy?: Ms;
  reportedFailure?: string;
  /** Of a start: who says that the program is degraded → in which words. */
  degraded?: { monitor?: string; report?: string };
  /** Of a start: its halt is run again, now that the users of its file system were ended. */
  isForced?: true;
  /** Of a start: its package was given to another node while this one had it (rule X6). */
  isStale?: true;
}

/** `unwell`: it does not work, which does not say that it is gone. `unknown`: the monitor gave no answer that says anything. */
export type Sight = 'gone' | 'unwell' | 'there' | 'unknown';

export interface Look {
  sight: Sight;
  text: string;
  at: Ms;
}

export interface WatchdogState {
  isArmed: boolean;
  feedAt: Ms;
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
  /** Ids of exclusive programs of which there is no record, and which this daemon has not seen gone yet (rule X4). */
  unseen: string[];
  /** Program's id → the last look at it since its last command. */
  looks: Record<string, Look>;
}

/** By package, those of a former cluster file among them. */
export type Courses = Record<string, Course>;

export function courseIn(courses: Courses, name: string): Course {
  return (courses[name] ??= {
    runs: [],
    restarts: {},
    startAt: 0,
    cause: null,
    lastFailure: '',
    barredUntil: 0,
    unseen: [],
    looks: {},
  });
}
