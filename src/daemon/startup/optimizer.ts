/**
 * Sets the pace of V8's optimizing compiler. Left alone, that of Node 20 works through an idle daemon for ten minutes and more, costs
 * more than it gains meanwhile, and takes processors from takeovers. Here it does that work at once when there is peace. At other times it
 * takes on only what is hot, as with many NICs. Later versions of Node have a cheaper compiler, and lack these flags.
 */
import { setFlagsFromString } from 'node:v8';
import type { Ms } from '../input.js';

/**
 * V8 counts a tick whenever a function has run through so many bytes of bytecode, and optimizes it after so many ticks. Its defaults are
 * 67,584 bytes and 3 ticks; small functions need one.
 */
const TICK = '--interrupt-budget=5000 --max-bytecode-size-for-early-opt=0';
const RESERVED = `${TICK} --ticks-before-optimization=800`;
const EAGER = `${TICK} --ticks-before-optimization=1`;

const PEACE_AFTER_MS: Ms = 10_000;
const EAGER_FOR_MS: Ms = 30_000;

export class OptimizerPace {
  readonly #set: (flags: string) => void;
  #flags: string | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(set = process.versions.v8.startsWith('11.3.') ? setFlagsFromString : (_: string): void => undefined) {
    this.#set = set;
  }

  /** When all threads have started: under other flags V8 refuses the code that was compiled beforehand. */
  begin(): void {
    this.#use(RESERVED);
    this.#after(PEACE_AFTER_MS, () => {
      this.#use(EAGER);
      this.#after(EAGER_FOR_MS, () => this.#use(RESERVED));
    });
  }

  /** Something has happened: peace counts from now. */
  disturb(): void {
    if (this.#flags !== null) this.begin();
  }

  #use(flags: string): void {
    if (flags !== this.#flags) this.#set(flags);
    this.#flags = flags;
  }

  #after(ms: Ms, then: () => void): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(then, ms).unref();
  }
}
