/** Decides when a copy job is due on the active node. */

import type { CopyJob } from '../../base/model/copy-job.js';
import type { Ms } from '../../base/time.js';

/** The delay before a retry after a run that did not reach all nodes. */
const RETRY_DELAY_MS: Ms = 60_000;

/** Returns the first of these times of day after the given moment, in local time. Returns Infinity if there are none. */
function nextTime(at: readonly number[], after: number): number {
  const day = new Date(after);
  const on = (later: number, minutes: number): number =>
    new Date(day.getFullYear(), day.getMonth(), day.getDate() + later, 0, minutes).getTime();
  return Math.min(...at.flatMap((minutes) => [on(0, minutes), on(1, minutes)]).filter((time) => time > after));
}

/**
 * The schedule of one copy job. `now` is monotonic, so setting the wall clock affects only the runs at fixed times of
 * day.
 */
export class CopySchedule {
  readonly #job: Pick<CopyJob, 'everyMs' | 'at'>;
  #dueAt: Ms = Infinity;
  #needsRetry = false;
  #situation: string | null = null;
  #wall: number | null = null;

  constructor(job: Pick<CopyJob, 'everyMs' | 'at'>) {
    this.#job = job;
  }

  /**
   * Returns whether the job is due. `situation` changes when the package moves to this node, and when another node goes
   * online or offline. It is null if the package is not on this node.
   */
  isDue(situation: string | null, now: Ms, wall: number): boolean {
    const isTime = nextTime(this.#job.at, this.#wall ?? wall) <= wall;
    const isNew = situation !== this.#situation;
    this.#wall = wall;
    this.#situation = situation;
    if (situation === null) return false;
    if (isTime || (isNew && (this.#job.everyMs !== undefined || this.#needsRetry))) this.#dueAt = now;
    return this.#dueAt <= now;
  }

  /** Records that a run has finished. `needsRetry` means that a node did not get its files, but might soon. */
  recordRun(now: Ms, needsRetry: boolean): void {
    this.#needsRetry = needsRetry;
    this.#dueAt = now + Math.min(this.#job.everyMs ?? Infinity, needsRetry ? RETRY_DELAY_MS : Infinity);
  }
}
