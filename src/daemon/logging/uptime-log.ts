/**
 * Copies the few event log entries that `baton report` needs to a separate file. They must be kept for years, whereas
 * program output can push everything out of the event log's files within hours.
 */

import { statSync, utimes } from 'node:fs';
import { join } from 'node:path';
import { monotonicMs } from '../../../drivers/linux/runtime/wake-timer.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import {
  UPTIME_FILE_NAME,
  UPTIME_FILES_KEPT,
  UPTIME_LOG_FORMAT,
  belongsInUptimeLog,
  type UptimeLogEntry,
} from '../../uptime/uptime-file.js';
import { ResilientLogFile } from './resilient-log-file.js';

const FILE_SIZE = '5M';
/**
 * The interval between `alive` entries, which record that the daemon is still running. They are needed because a killed
 * daemon writes no final entry, and the report counts all time after the newest entry as unknown.
 */
const ALIVE_EACH_MS = 15 * 60_000;
/** The file's modification time is renewed at this interval. It dates a power cut without making the file grow. */
const TOUCH_EACH_MS = 10_000;

/** Returns the wall clock time until which the previous daemon ran. It must be called before the log is opened. */
export function readLastAliveTime(stateDir: string): number | undefined {
  try {
    return statSync(join(stateDir, UPTIME_FILE_NAME)).mtimeMs;
  } catch {
    return undefined;
  }
}

export class UptimeLog {
  readonly #file: ResilientLogFile;
  readonly #timer = setInterval(() => this.#markAlive(), ALIVE_EACH_MS).unref();
  readonly #touchTimer: NodeJS.Timeout;
  /** The newest entry, and its arrival time on this thread's clock. */
  #newest: { line: JournalLine; seenAt: number } | null = null;

  constructor(stateDir: string) {
    // Write errors are ignored here, because the event log is in the same directory and already raises an alarm for
    // them.
    this.#file = new ResilientLogFile(
      UPTIME_FILE_NAME,
      { path: stateDir, size: FILE_SIZE, rotate: UPTIME_FILES_KEPT },
      () => undefined,
    );
    // The next call waits for this one, so that a hung disk cannot fill the thread pool.
    const touch = (): void =>
      utimes(join(stateDir, UPTIME_FILE_NAME), new Date(), new Date(), () => this.#touchTimer.refresh());
    this.#touchTimer = setTimeout(touch, TOUCH_EACH_MS).unref();
  }

  /** Receives every event log entry, and writes the ones that the report needs. */
  add(line: JournalLine): void {
    if (!belongsInUptimeLog(line)) return;
    this.#newest = { line, seenAt: monotonicMs() };
    this.write(line);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    clearTimeout(this.#touchTimer);
    this.#markAlive();
    await this.#file.close();
  }

  #markAlive(): void {
    if (this.#newest === null) return;
    const { line, seenAt } = this.#newest;
    const at = Math.round(line.at + monotonicMs() - seenAt);
    this.write({ time: new Date().toISOString(), node: line.node, at, event: 'alive' });
  }

  write(line: UptimeLogEntry): void {
    this.#file.write(JSON.stringify({ format: UPTIME_LOG_FORMAT, ...line }) + '\n');
  }
}
