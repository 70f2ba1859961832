/** The watchdog of a simulated host. As Linux does, it takes the death of the process that has it open for one more feeding. */
import type { Ms } from '../../src/input.js';
import type { Clock } from './clock.js';

export class SimulatedWatchdog {
  /** Resets the host. */
  onExpired: () => void = () => {};
  /** Of the cluster file. */
  timeoutMs: Ms = Infinity;
  readonly #clock: Clock;
  #isOpen = false;
  #timer: { cancelled: boolean } | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  feed(): void {
    this.disarm();
    this.#isOpen = true;
    this.#timer = this.#clock.after(this.timeoutMs, () => this.onExpired());
  }

  /** Its process has ended. */
  abandon(): void {
    if (this.#isOpen) this.feed();
    this.#isOpen = false;
  }

  disarm(): void {
    if (this.#timer) this.#timer.cancelled = true;
    this.#isOpen = false;
  }
}
