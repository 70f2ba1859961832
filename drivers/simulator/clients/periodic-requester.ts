/**
 * Simulates a program that sends the same request periodically. A request is traced through the current simulated
 * network. While the network does not change, later requests have the same outcome, so they are counted without being
 * traced.
 */

import type { Ms } from '../../../src/base/time.js';
import type { Timer } from '../clock.js';
import type { Random } from '../random.js';
import type { PacketTrace, SimulationEnvironment } from '../wire.js';

/**
 * The longest interval between fully simulated requests. They are needed even if nothing changes, because they refresh
 * the bridges' MAC tables.
 */
const REPEAT_MS: Ms = 10_000;

interface Outcome {
  answered: boolean;
  chance: number;
  counted: PacketTrace['counted'];
}

export interface PeriodicRequesterOptions {
  everyMs: Ms;
  /** Sends one request. */
  ask: (trace: PacketTrace) => void;
  /**
   * Reports the outcome of `count` requests, the first of which was sent at `from`. Either all or none of them were
   * answered.
   */
  heard: (answered: boolean, from: Ms, count: number) => void;
  /**
   * Returns the delay after the n-th consecutive failure, counted from 1. If it is absent, the next request follows at
   * the normal interval.
   */
  retry?: (failures: number) => Ms;
}

export class PeriodicRequester {
  readonly #sim: SimulationEnvironment;
  readonly #random: Random;
  readonly #options: PeriodicRequesterOptions;
  #next: Ms = Infinity;
  /**
   * The cached outcome that every request has until the simulated network changes. It is null if the next request must
   * be fully simulated.
   */
  #outcome: Outcome | null = null;
  #timer: Timer | undefined;
  #failures = 0;
  /** Whether the simulation has changed since the current request was sent. */
  #disturbed = false;

  constructor(sim: SimulationEnvironment, random: Random, options: PeriodicRequesterOptions) {
    this.#sim = sim;
    this.#random = random;
    this.#options = options;
    sim.onChanged(() => this.#environmentChanged());
  }

  start(): void {
    this.#next = Math.ceil(this.#sim.clock.now);
    this.#schedule(this.#next);
  }

  /** Counts all requests that were due up to the current time. */
  settle(): void {
    if (this.#outcome) {
      this.#count(this.#outcome, Math.floor((this.#sim.clock.now - this.#next) / this.#options.everyMs) + 1);
    }
  }

  #environmentChanged(): void {
    this.#disturbed = true;
    const outcome = this.#outcome;
    if (!outcome) return;
    this.#outcome = null;
    this.#count(outcome, Math.ceil((this.#sim.clock.now - this.#next) / this.#options.everyMs));
    this.#schedule(this.#next);
  }

  #schedule(at: Ms): void {
    if (this.#timer) this.#timer.cancelled = true;
    this.#timer = this.#sim.clock.at(at, () => this.#simulateRequest());
  }

  #simulateRequest(): void {
    if (this.#outcome) this.#environmentChanged();
    if (this.#next > this.#sim.clock.now) return;
    const outcome: Outcome = { answered: false, chance: 1, counted: [] };
    const trace: PacketTrace = { answered: () => (outcome.answered = true), chance: 1, counted: outcome.counted };
    this.#disturbed = false;
    this.#options.ask(trace);
    const steady = !this.#disturbed;
    outcome.chance = trace.chance ?? 1;
    const passed = outcome.answered && (outcome.chance === 1 || this.#random.unit() < outcome.chance);
    this.#report(passed, this.#next, 1);
    this.#next += passed || !this.#options.retry ? this.#options.everyMs : this.#options.retry(this.#failures);
    const repeats = steady && !(this.#options.retry && (!passed || outcome.chance < 1));
    if (repeats) this.#outcome = outcome;
    this.#schedule(repeats ? this.#sim.clock.now + REPEAT_MS : this.#next);
  }

  #count(outcome: Outcome, count: number): void {
    if (count <= 0) return;
    for (const { counters, counter } of outcome.counted) counters[counter] += count;
    const from = this.#next;
    this.#next += count * this.#options.everyMs;
    if (!outcome.answered || outcome.chance === 1) {
      this.#report(outcome.answered, from, count);
    } else {
      for (let i = 0; i < count; i++) {
        this.#report(this.#random.unit() < outcome.chance, from + i * this.#options.everyMs, 1);
      }
    }
  }

  #report(answered: boolean, from: Ms, count: number): void {
    this.#failures = answered ? 0 : this.#failures + count;
    this.#options.heard(answered, from, count);
  }
}
