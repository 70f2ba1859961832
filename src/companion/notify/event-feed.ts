/** The lines of this node's journal that were not taken yet. */
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import type { Control } from '../client/control.js';
import type { JournalLine } from '../client/document.js';
import type { Cursor } from './store.js';

/** Lines come in bursts, and one status serves a whole burst. */
const GATHERS_MS = 30;

export class Feed {
  readonly #control: Control;
  #lines: JournalLine[] = [];
  /** At the signal, or when batond hangs up. */
  #hasEnded: boolean;
  #giveUp = (): void => undefined;
  #wake = (): void => undefined;

  constructor(control: Control, signal: AbortSignal) {
    this.#control = control;
    this.#hasEnded = signal.aborted;
    signal.addEventListener('abort', this.#end);
  }

  get isOver(): boolean {
    return this.#hasEnded && this.#lines.length === 0;
  }

  /** Resolves when the past lines after that one are there to be taken. `isWorth` picks from them. */
  async open(after: Cursor | null, isWorth: (line: JournalLine) => boolean): Promise<void> {
    void this.#follow(after).then(this.#end, this.#end);
    // batond answers in order: with a status that was asked for later the past has come, and a turn after that it has been read.
    await turn();
    await this.#control.status();
    await turn();
    this.#lines = this.#lines.filter(isWorth);
  }

  take(): JournalLine[] {
    return this.#lines.splice(0);
  }

  /** Until there are lines, but no longer than that. */
  async wait(ms: number): Promise<void> {
    if (this.#lines.length === 0 && !this.#hasEnded) {
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => (timer = setTimeout((this.#wake = resolve), ms)));
      clearTimeout(timer);
    }
    if (!this.#hasEnded) await sleep(GATHERS_MS);
  }

  /** Null if the feed ends before the answer comes. */
  unlessEnded<T>(answer: Promise<T>): Promise<T | null> {
    return new Promise((resolve, reject) => {
      this.#giveUp = () => resolve(null);
      if (this.#hasEnded) resolve(null);
      answer.then(resolve, reject);
    });
  }

  readonly #end = (): void => {
    this.#hasEnded = true;
    this.#wake();
    this.#giveUp();
  };

  async #follow(after: Cursor | null): Promise<void> {
    for await (const line of this.#control.events({ follow: true, ...(after && { after: after as JournalLine }) })) {
      // What programs write is never told, and may be much.
      if (line.event === 'output' || this.#hasEnded) continue;
      this.#lines.push(line);
      this.#wake();
    }
  }
}
