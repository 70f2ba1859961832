/**
 * Simulates the watchdog of a host. As in Linux, the death of the process that has it open counts as one last
 * keepalive.
 */

import type { Ms } from '../../../src/base/time.js';
import type { Clock } from '../clock.js';

export class SimulatedWatchdog {
  /** Called when the watchdog expires, to reset the host. */
  onExpired: () => void = () => {};
  /** The timeout from the latest configuration file that had a watchdog. */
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

  get isArmed(): boolean {
    return this.#timer?.cancelled === false;
  }

  feed(): void {
    this.disarm();
    this.#isOpen = true;
    this.#timer = this.#clock.after(this.timeoutMs, () => this.onExpired());
  }

  /** Handles the exit of the process that has the watchdog open. */
  abandon(): void {
    if (this.#isOpen) this.feed();
    this.#isOpen = false;
  }

  disarm(): void {
    if (this.#timer) this.#timer.cancelled = true;
    this.#isOpen = false;
  }
}
