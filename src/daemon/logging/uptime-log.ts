/**
 * The few lines of the journal from which `baton report` is reckoned, in a file of their own: programs' output can push all else out
 * of the journal's files within hours, and these have to last for years.
 */
import { monotonicMs } from '../../drivers/linux/wake.js';
import type { JournalLine } from '../client/document.js';
import { FILE_NAME, FILES_KEPT, FORMAT, isKept } from '../report/uptime-file.js';
import { LastingFile } from './lasting-file.js';

const FILE_SIZE = '5M';
/** A daemon that is killed leaves no last line. The report counts all time after the newest one as unknown. */
const ALIVE_EACH_MS = 15 * 60_000;

export class UptimeLog {
  readonly #file: LastingFile;
  readonly #timer = setInterval(() => this.#markAlive(), ALIVE_EACH_MS).unref();
  /** The newest line, and when it came by this thread's clock. */
  #newest: { line: JournalLine; seenAt: number } | null = null;

  constructor(stateDir: string) {
    // The journal lies in the same folder, and raises the alarm when nothing can be written there.
    this.#file = new LastingFile(FILE_NAME, { path: stateDir, size: FILE_SIZE, rotate: FILES_KEPT }, () => undefined);
  }

  /** Takes every line of the journal, and keeps those that it needs. */
  add(line: JournalLine): void {
    if (!isKept(line)) return;
    this.#newest = { line, seenAt: monotonicMs() };
    this.#write(line);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#markAlive();
    await this.#file.close();
  }

  #markAlive(): void {
    if (this.#newest === null) return;
    const { line, seenAt } = this.#newest;
    const at = Math.round(line.at + monotonicMs() - seenAt);
    this.#write({ time: new Date().toISOString(), node: line.node, at, event: 'alive' });
  }

  #write(line: object): void {
    this.#file.write(JSON.stringify({ format: FORMAT, ...line }) + '\n');
  }
}
