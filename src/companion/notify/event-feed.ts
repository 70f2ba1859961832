/** Buffers the events of this node that the notifier has not processed yet. */

import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import type { Control } from '../../client/control.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import type { EventLogCursor } from './store.js';

/** Events arrive in bursts. This delay lets one status request serve a whole burst. */
const BATCH_DELAY_MS = 30;

export class EventFeed {
  readonly #control: Control;
  #lines: JournalLine[] = [];
  /** Whether the feed has ended, because the signal was aborted or batond disconnected. */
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

  /**
   * Starts following the event log, and resolves when the past events after the cursor are buffered. `shouldKeep`
   * filters those past events.
   */
  async open(after: EventLogCursor | null, shouldKeep: (line: JournalLine) => boolean): Promise<void> {
    void this.#follow(after).then(this.#end, this.#end);
    // Wait until all past events have been read. batond answers in order, so they have arrived once a later status
    // request is answered, and they are read within one turn of the event loop.
    await turn();
    await this.#control.status();
    await turn();
    this.#lines = this.#lines.filter(shouldKeep);
  }

  drain(): JournalLine[] {
    return this.#lines.splice(0);
  }

  /** Waits until there are events, but for at most `ms` milliseconds. */
  async wait(ms: number): Promise<void> {
    if (this.#lines.length === 0 && !this.#hasEnded) {
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => (timer = setTimeout((this.#wake = resolve), ms)));
      clearTimeout(timer);
    }
    if (!this.#hasEnded) await sleep(BATCH_DELAY_MS);
  }

  /** Returns the result of `answer`, or null if the feed ends first. */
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

  async #follow(after: EventLogCursor | null): Promise<void> {
    for await (const line of this.#control.events({ follow: true, ...(after && { after: after as JournalLine }) })) {
      // Skip the output of programs, which is never sent as a notification and can be large.
      if (line.event === 'output' || this.#hasEnded) continue;
      this.#lines.push(line);
      this.#wake();
    }
  }
}
