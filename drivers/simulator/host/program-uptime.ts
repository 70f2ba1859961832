/** Records when the programs of a simulated host were up, which is from the end of their start until their process is gone. */

import type { Ms } from '../../../src/base/time.js';
import type { ProgramRun } from '../../../src/core/input.js';
import type { ProgramInterval } from '../../lab.js';
import type { Clock } from '../clock.js';

export class ProgramUptime {
  readonly #node: string;
  readonly #clock: Clock;
  readonly #intervals: ProgramInterval[] = [];
  /** Maps the start command of each program that is up to its interval. */
  readonly #open = new Map<ProgramRun, ProgramInterval>();

  constructor(node: string, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
  }

  /** Records that the program is up after `delayMs`, unless it ends before. */
  begin(run: ProgramRun, delayMs: Ms = 0): void {
    const fromMs = this.#clock.now + delayMs;
    const interval = { node: this.#node, package: run.package, program: run.program, fromMs, toMs: Infinity };
    this.#open.set(run, interval);
    this.#intervals.push(interval);
  }

  end(run: ProgramRun): void {
    const interval = this.#open.get(run);
    if (interval) interval.toMs = this.#clock.now;
    this.#open.delete(run);
  }

  endAll(): void {
    for (const run of this.#open.keys()) this.end(run);
  }

  /** Returns the intervals that have begun, with times relative to `zero`. */
  intervals(zero: Ms): ProgramInterval[] {
    return this.#intervals
      .filter(({ fromMs, toMs }) => fromMs <= Math.min(toMs, this.#clock.now))
      .map((interval) => ({ ...interval, fromMs: interval.fromMs - zero, toMs: interval.toMs - zero }));
  }
}
