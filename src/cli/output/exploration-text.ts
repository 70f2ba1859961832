/** Counts the seeds and violations of `baton scenario explore`, and formats its progress. */

import type { SeedReport } from '../../simulation/explorer/exploration.js';

export class FaultExplorationTotals {
  readonly #startedAt: number;
  #seeds = 0;
  #simulatedMs = 0;
  violated = 0;

  /** `startedAt` is a wall-clock time in milliseconds. */
  constructor(startedAt: number) {
    this.#startedAt = startedAt;
  }

  count({ simulatedMs, violations }: Pick<SeedReport, 'simulatedMs' | 'violations'>): void {
    this.#seeds++;
    this.#simulatedMs += simulatedMs;
    if (violations.length > 0) this.violated++;
  }

  text(now: number): string {
    const tookMs = Math.max(1, now - this.#startedAt);
    const aSecond = ((this.#seeds * 1000) / tookMs).toFixed(2);
    const hours = (this.#simulatedMs / 3_600_000).toFixed(2);
    const times = (this.#simulatedMs / tookMs).toFixed(0);
    return `${this.#seeds} seeds (${aSecond} per second), ${hours} h simulated (${times} × real time), ${this.violated} with violations`;
  }
}
