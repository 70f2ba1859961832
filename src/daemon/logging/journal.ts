/**
 * The daemon's event log. It keeps the newest entries in memory, and writes all entries to a size-limited file in the
 * state directory.
 */

import { EventEmitter } from 'node:events';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { monotonicMs } from '../../../drivers/linux/runtime/wake-timer.js';
import type { Ms } from '../../base/time.js';
import { DATA_FILE_MAX_BYTES, READ_WITHOUT_WAITING } from '../../config/reading/bounded-file.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import type { JournalEntry } from '../../core/status.js';
import type { PeerBatchEntry } from '../../uptime/exchange.js';
import { ResilientLogFile } from './resilient-log-file.js';
import { UptimeLog } from './uptime-log.js';

const KEPT_IN_MEMORY = 5000;
const FILE_NAME = 'journal.jsonl';
const FILE_SIZE = '5M';
const FILES_KEPT = 4;
/**
 * Log entries are buffered until none has arrived for `QUIET_MS`, or the first has waited `HELD_MAX_MS`. Entries
 * typically arrive during a failover, and writing them would take CPU time from the threads that move the address.
 */
const QUIET_MS: Ms = 15;
const HELD_MAX_MS: Ms = 60;

export class Journal {
  readonly #lines: JournalLine[] = [];
  readonly #buffered: JournalLine[] = [];
  #bufferedSince: Ms = 0;
  #flushTimer: NodeJS.Timeout | undefined;
  /** The log file of earlier runs, or null if it has been read or does not exist. */
  #past: PreviousLog | null;
  readonly #emitter = new EventEmitter().setMaxListeners(0);
  readonly #node: string;
  readonly #file: ResilientLogFile;
  readonly #uptime: UptimeLog;

  /** `onWriteError` works as in `ResilientLogFile`. After a write error, entries are still kept in memory. */
  constructor(stateDir: string, node: string, onWriteError: (error: Error | null) => void) {
    this.#node = node;
    this.#past = openPast(join(stateDir, FILE_NAME));
    this.#file = new ResilientLogFile(
      FILE_NAME,
      { path: stateDir, size: FILE_SIZE, maxFiles: FILES_KEPT },
      onWriteError,
    );
    this.#uptime = new UptimeLog(stateDir);
  }

  add(entry: JournalEntry): void {
    const now = monotonicMs();
    if (this.#buffered.length === 0) this.#bufferedSince = now;
    this.#buffered.push({ time: new Date().toISOString(), node: this.#node, ...entry });
    clearTimeout(this.#flushTimer);
    const leftMs = this.#bufferedSince + HELD_MAX_MS - now;
    if (leftMs > 0) this.#flushTimer = setTimeout(() => this.flush(), Math.min(QUIET_MS, leftMs));
    else this.flush();
  }

  /** Stores what another node observed. It is not an event of this node, so only the uptime log gets it. */
  addToUptimeLog(entry: PeerBatchEntry): void {
    this.flush();
    this.#uptime.write({ time: new Date().toISOString(), node: this.#node, ...entry });
  }

  /** Writes the buffered entries to the file and delivers them to subscribers now. */
  flush(): void {
    clearTimeout(this.#flushTimer);
    const lines = this.#buffered.splice(0);
    if (lines.length === 0) return;
    this.#file.write(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
    for (const line of lines) {
      this.#lines.push(line);
      this.#uptime.add(line);
      this.#emitter.emit('line', line);
    }
    this.#forgetOldest();
  }

  /** Returns the newest `count` entries in chronological order. */
  last(count = Infinity): readonly JournalLine[] {
    this.flush();
    if (this.#past !== null && count > this.#lines.length) {
      this.#lines.unshift(...parsePreviousLog(this.#past));
      this.#closePast();
      this.#forgetOldest();
    }
    return this.#lines.slice(Math.max(0, this.#lines.length - count));
  }

  /** Calls `onLine` for each new entry until the returned function is called. */
  follow(onLine: (line: JournalLine) => void): () => void {
    this.#emitter.on('line', onLine);
    return () => this.#emitter.off('line', onLine);
  }

  async close(): Promise<void> {
    this.flush();
    this.#closePast();
    await Promise.all([this.#file.close(), this.#uptime.close()]);
  }

  #forgetOldest(): void {
    if (this.#lines.length <= KEPT_IN_MEMORY) return;
    this.#lines.splice(0, this.#lines.length - KEPT_IN_MEMORY);
    this.#closePast();
  }

  #closePast(): void {
    if (this.#past !== null) closeSync(this.#past.file);
    this.#past = null;
  }
}

/**
 * The open log file of earlier runs. It is read only on demand, because a restart must be fast. The descriptor stays
 * valid after a rotation.
 */
interface PreviousLog {
  file: number;
  bytes: number;
}

/**
 * Opens the existing log, or returns null, because an unreadable log must not stop the daemon. If it is not writable
 * either, the first entry raises an alarm.
 */
function openPast(path: string): PreviousLog | null {
  try {
    const file = openSync(path, READ_WITHOUT_WAITING);
    return { file, bytes: fstatSync(file).size };
  } catch {
    return null;
  }
}

/** Parses the earlier entries, and skips invalid lines that a daemon left when it died during a write. */
function parsePreviousLog(past: PreviousLog): JournalLine[] {
  const lines: JournalLine[] = [];
  for (const text of readPreviousLog(past).split('\n').slice(-KEPT_IN_MEMORY)) {
    try {
      if (text !== '') lines.push(JSON.parse(text) as JournalLine);
    } catch {
      continue;
    }
  }
  return lines;
}

function readPreviousLog({ file, bytes }: PreviousLog): string {
  try {
    const buffer = Buffer.allocUnsafe(Math.min(bytes, DATA_FILE_MAX_BYTES));
    return buffer.toString('utf8', 0, readSync(file, buffer, 0, buffer.length, bytes - buffer.length));
  } catch {
    return '';
  }
}
