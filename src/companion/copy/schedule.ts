/** When a job is due on the holder. */
import type { CopyJob } from '../config/copy-job.js';
import type { Ms } from '../time.js';

/** After a round that has not reached all nodes. */
const AGAIN_MS: Ms = 60_000;

/** The first of these times of day that comes after that moment, by the local clock. Infinity: there are none. */
function nextTime(at: readonly number[], after: number): number {
  const day = new Date(after);
  const on = (later: number, minutes: number): number =>
    new Date(day.getFullYear(), day.getMonth(), day.getDate() + later, 0, minutes).getTime();
  return Math.min(...at.flatMap((minutes) => [on(0, minutes), on(1, minutes)]).filter((time) => time > after));
}

/** `now` is monotonic, so that setting the wall clock shifts only the times of day. */
export class Schedule {
  readonly #job: Pick<CopyJob, 'everyMs' | 'at'>;
  #dueAt: Ms = Infinity;
  #isOwed = false;
  #situation: string | null = null;
  #wall: number | null = null;

  constructor(job: Pick<CopyJob, 'everyMs' | 'at'>) {
    this.#job = job;
  }

  /** `situation` changes when the package comes here, and when another node comes or goes. Null: the package is not here. */
  isDue(situation: string | null, now: Ms, wall: number): boolean {
    const isTime = nextTime(this.#job.at, this.#wall ?? wall) <= wall;
    const isNew = situation !== this.#situation;
    this.#wall = wall;
    this.#situation = situation;
    if (situation === null) return false;
    if (isTime || (isNew && (this.#job.everyMs !== undefined || this.#isOwed))) this.#dueAt = now;
    return this.#dueAt <= now;
  }

  /** `isOwed`: a node has not got its files, which may be otherwise soon. */
  ran(now: Ms, isOwed: boolean): void {
    this.#isOwed = isOwed;
    this.#dueAt = now + Math.min(this.#job.everyMs ?? Infinity, isOwed ? AGAIN_MS : Infinity);
  }
}
