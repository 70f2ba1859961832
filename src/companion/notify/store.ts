/** `notify.json` in the state directory: how far the journal was read, which troubles were told, and what waits to be sent. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { JournalLine } from '../client/document.js';
import { replaceFile } from '../config/replace-file.js';
import { idOf } from './message.js';
import type { Outbox } from './outbox.js';
import { emptyBook, type Book } from './teller.js';

export interface Stored {
  /** The last line that was read. */
  cursor: Cursor | null;
  book: Book;
  /** By the names of the receivers. */
  outboxes: Record<string, Outbox>;
}

/** A line, or only a time while none has been read. batond finds a line that it has not kept by its time. */
export type Cursor = Pick<JournalLine, 'time'>;

const FORMAT = 1;
/** Without a cursor the past is not told, except for the start of the daemon, which comes a moment before its companion's. */
const FIRST_LOOKS_BACK_MS = 15_000;
/** `notify` may have been out of the cluster file for months. */
const LOOKS_BACK_MS = 24 * 3_600_000;

/** Is a line of that time, from before the companion began, still worth telling? */
export function isRecent(time: string, cursor: Cursor | null, now: number): boolean {
  return now - Date.parse(time) < (cursor === null ? FIRST_LOOKS_BACK_MS : LOOKS_BACK_MS);
}

export class Store {
  readonly state: Stored = { cursor: null, book: emptyBook(), outboxes: {} };
  /** Why the last writing failed. Null: it did not. */
  trouble: string | null = null;
  readonly #path: string;
  #written = '';
  #news = 0;
  #writing = Promise.resolve();

  constructor(stateDir: string) {
    this.#path = join(stateDir, 'notify.json');
  }

  /** Returns why a file that is there is of no use. Notifications then begin anew, which is better than none. */
  async load(): Promise<string | null> {
    try {
      const { format, sum, state } = JSON.parse(await readFile(this.#path, 'utf8')) as Record<string, unknown>;
      if (format !== FORMAT) return `${this.#path} was written by another version of baton`;
      if (sum !== idOf(JSON.stringify(state))) return `${this.#path} is damaged`;
      Object.assign(this.state, state);
      return null;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      return code === 'ENOENT' ? null : `${this.#path} ${code ? `cannot be read: ${code}` : 'is damaged'}`;
    }
  }

  /** The cursor has passed news. Even if no receiver wanted that, it must not be read again: one that is added later might. */
  passNews(): void {
    this.#news++;
  }

  /** Never throws. A cursor that has passed no news is no reason to write: those lines will change nothing when they are read again. */
  save(): Promise<void> {
    this.#writing = this.#writing.then(async () => {
      const { state } = this;
      const content = JSON.stringify([state.cursor === null, this.#news, state.book, state.outboxes]);
      if (content === this.#written && this.trouble === null) return;
      try {
        await replaceFile(this.#path, JSON.stringify({ format: FORMAT, sum: idOf(JSON.stringify(state)), state }));
        this.#written = content;
        this.trouble = null;
      } catch (error) {
        this.trouble = `${this.#path} cannot be written, so a restart may lose or repeat messages: ${(error as Error).message}`;
      }
    });
    return this.#writing;
  }
}
