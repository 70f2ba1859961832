/**
 * Persists `notify.json` in the state directory: the position in the event log, the problems that were reported, and
 * the queued messages.
 */

import { join } from 'node:path';
import { readRegularFile } from '../../config/reading/bounded-file.js';
import { replaceFile } from '../../config/replace-file.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import { hashId } from './message.js';
import type { IncidentGroupingState } from './notifier.js';
import type { Outbox } from './outbox.js';
import { emptySingleEventState, type SingleEventState } from './single-events.js';

export interface NotifyState {
  /** The last event log entry that was read. */
  cursor: EventLogCursor | null;
  book: SingleEventState;
  /** The incident grouping state. It is absent in a file that version 0.2.0 wrote. */
  grouping?: IncidentGroupingState;
  /** The outboxes, keyed by receiver name. */
  outboxes: Record<string, Outbox>;
}

/**
 * A position in the event log: an entry, or only a time if none has been read yet. If batond no longer has the entry,
 * it locates the position by time.
 */
export type EventLogCursor = Pick<JournalLine, 'time'>;

const FORMAT = 1;
/**
 * If no position in the event log is stored, only events this recent are sent. That includes batond's start, which
 * comes just before this process starts.
 */
const FIRST_LOOKBACK_MS = 15_000;
/**
 * Events older than this are not sent even if they follow the stored position in the event log, because `notify` may
 * have been absent from the configuration for months.
 */
const LOOKBACK_MS = 24 * 3_600_000;

/** Returns whether an event from before the companion started is still recent enough to send. */
export function isRecentEnoughToNotify(time: string, cursor: EventLogCursor | null, now: number): boolean {
  return now - Date.parse(time) < (cursor === null ? FIRST_LOOKBACK_MS : LOOKBACK_MS);
}

export class NotifyStateStore {
  readonly state: NotifyState = { cursor: null, book: emptySingleEventState(), outboxes: {} };
  /** The reason why the last write failed, or null if it succeeded. */
  writeError: string | null = null;
  readonly #path: string;
  #written = '';
  #eventCount = 0;
  #writing = Promise.resolve();

  constructor(stateDir: string) {
    this.#path = join(stateDir, 'notify.json');
  }

  /**
   * Loads the file. If it exists but is unusable, this returns the reason and notifications start from an empty state,
   * which is better than sending none.
   */
  async load(): Promise<string | null> {
    try {
      const { format, sum, state } = JSON.parse(await readRegularFile(this.#path).then(String)) as Record<
        string,
        unknown
      >;
      if (format !== FORMAT) return `${this.#path} was written by another version of baton`;
      if (sum !== hashId(JSON.stringify(state))) return `${this.#path} is damaged`;
      Object.assign(this.state, state);
      return null;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      return code === 'ENOENT' ? null : `${this.#path} ${code ? `cannot be read: ${code}` : 'is damaged'}`;
    }
  }

  /**
   * Notes that an event that could cause a notification has been read, so that the position in the event log gets
   * saved. Even if no receiver wanted the event, it must not be read again, or a receiver that is added later might get
   * it.
   */
  markEventsConsumed(): void {
    this.#eventCount++;
  }

  /**
   * Saves the state if it has changed, and never throws. A new position in the event log is not saved if none of the
   * entries read could cause a notification, because rereading them changes nothing.
   */
  save(): Promise<void> {
    this.#writing = this.#writing.then(async () => {
      const { state } = this;
      const content = JSON.stringify([
        state.cursor === null,
        this.#eventCount,
        state.book,
        state.grouping,
        state.outboxes,
      ]);
      if (content === this.#written && this.writeError === null) return;
      try {
        await replaceFile(this.#path, JSON.stringify({ format: FORMAT, sum: hashId(JSON.stringify(state)), state }));
        this.#written = content;
        this.writeError = null;
      } catch (error) {
        this.writeError = `${this.#path} cannot be written, so notifications may be lost or repeated after a restart (${(error as Error).message}). Free some space on that file system, or repair it`;
      }
    });
    return this.#writing;
  }
}
