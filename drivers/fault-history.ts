/** Records when a lab's faults were injected and healed. */

import { isDeepStrictEqual } from 'node:util';
import type { Ms } from '../src/base/time.js';
import type { FaultInterval } from './lab.js';
import type { Fault } from './scenario/fault.js';

export class FaultHistory {
  readonly #intervals: FaultInterval[] = [];

  begin(fault: Fault, at: Ms): void {
    this.#intervals.push({ fault, fromMs: at, toMs: Infinity });
  }

  end(fault: Fault, at: Ms): void {
    this.endAll((active) => isDeepStrictEqual(active, fault), at);
  }

  endAll(matches: (fault: Fault) => boolean, at: Ms): void {
    for (const interval of this.#intervals) {
      if (interval.toMs === Infinity && matches(interval.fault)) interval.toMs = at;
    }
  }

  /** Returns the intervals, with times relative to `zero`. */
  intervals(zero: Ms): FaultInterval[] {
    return this.#intervals.map(({ fault, fromMs, toMs }) => ({ fault, fromMs: fromMs - zero, toMs: toMs - zero }));
  }
}
