/** The lines of this node's journal that were not taken yet. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Control } from '../client/control.js';
import type { JournalLine } from '../client/document.js';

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

  /** Follows first and then asks for the past, so that no line falls between the two. `unread` picks from the past. */
  async open(unread: (past: JournalLine[]) => JournalLine[]): Promise<void> {
    void this.#follow().then(this.#end, this.#end);
    const past: JournalLine[] = [];
    for await (const line of this.#control.events({ follow: false })) past.push(line);
    const known = new Set(past.map((line) => JSON.stringify(line)));
    this.#lines = [...unread(past), ...this.#lines.filter((line) => !known.has(JSON.stringify(line)))];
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

  async #follow(): Promise<void> {
    for await (const line of this.#control.events({ follow: true, last: 0 })) {
      // What programs write is never told, and may be much.
      if (line.event === 'output' || this.#hasEnded) continue;
      this.#lines.push(line);
      this.#wake();
    }
  }
}
