/** Records when the programs of a simulated host were up, which is from the end of their start until their process is gone. */
import type { Ms, ProgramRun } from '../../../src/core/input.js';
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
  begin(start: ProgramRun, delayMs: Ms = 0): void {
    const fromMs = this.#clock.now + delayMs;
    const interval = { node: this.#node, package: start.package, program: start.program, fromMs, toMs: Infinity };
    this.#open.set(start, interval);
    this.#intervals.push(interval);
  }

  end(start: ProgramRun): void {
    const interval = this.#open.get(start);
    if (interval) interval.toMs = this.#clock.now;
    this.#open.delete(start);
  }

  endAll(): void {
    for (const start of this.#open.keys()) this.end(start);
  }

  /** Returns the intervals that have begun, with times relative to `zero`. */
  intervals(zero: Ms): ProgramInterval[] {
    return this.#intervals
      .filter(({ fromMs, toMs }) => fromMs <= Math.min(toMs, this.#clock.now))
      .map((interval) => ({ ...interval, fromMs: interval.fromMs - zero, toMs: interval.toMs - zero }));
  }
}
