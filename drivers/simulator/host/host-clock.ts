/** Simulates the clock of one host, which may drift. The host's daemon and its kernel timeouts use this clock. */

import type { Ms } from '../../../src/base/time.js';
import type { Clock } from '../clock.js';

export class HostClock {
  readonly #clock: Clock;
  /** The number of milliseconds that pass on this clock per millisecond of simulation time. */
  #rate = 1;
  /** The simulation time and the host time at which the current rate took effect. */
  #from: { simulation: Ms; host: Ms } = { simulation: 0, host: 0 };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get now(): Ms {
    return this.#from.host + (this.#clock.now - this.#from.simulation) * this.#rate;
  }

  /** Makes the clock run fast by `ppm` parts per million, continuing from its current value. */
  drift(ppm: number): void {
    this.#from = { simulation: this.#clock.now, host: this.now };
    this.#rate = 1 + ppm / 1e6;
  }

  /** Converts a time on this clock to global simulation time, assuming that the rate stays the same. */
  toSimulationTime(at: Ms): Ms {
    return this.#from.simulation + (at - this.#from.host) / this.#rate;
  }
}
