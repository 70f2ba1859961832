/** The journal as the daemon keeps it: the newest entries in memory, all of them in a bounded file of the state directory. */
import { EventEmitter } from 'node:events';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { monotonicMs } from '../../drivers/linux/wake.js';
import type { JournalLine } from '../client/document.js';
import type { Ms } from '../input.js';
import type { JournalEntry } from '../status.js';
import { LastingFile } from './lasting-file.js';
import { UptimeLog } from './uptime-log.js';

const KEPT_IN_MEMORY = 5000;
const FILE_NAME = 'journal.jsonl';
const FILE_SIZE = '5M';
const FILES_KEPT = 4;
/**
 * Entries come while an address is dark, and to write them takes a processor from the threads that move it. So they are held back until
 * none has come for `QUIET_MS`, or the first has waited for `HELD_MAX_MS`.
 */
const QUIET_MS: Ms = 15;
const HELD_MAX_MS: Ms = 60;

export class Journal {
  readonly #lines: JournalLine[] = [];
  readonly #held: JournalLine[] = [];
  #heldSince: Ms = 0;
  #release: NodeJS.Timeout | undefined;
  /** Null: it was read, or there is none. */
  #past: Past | null;
  readonly #news = new EventEmitter().setMaxListeners(0);
  readonly #node: string;
  readonly #file: LastingFile;
  readonly #uptime: UptimeLog;

  /** `onTrouble`: as that of `LastingFile`. Entries go on being kept in memory. */
  constructor(stateDir: string, node: string, onTrouble: (error: Error | null) => void) {
    this.#node = node;
    this.#past = openPast(join(stateDir, FILE_NAME));
    this.#file = new LastingFile(FILE_NAME, { path: stateDir, size: FILE_SIZE, maxFiles: FILES_KEPT }, onTrouble);
    this.#uptime = new UptimeLog(stateDir);
  }

  add(entry: JournalEntry): void {
    const now = monotonicMs();
    if (this.#held.length === 0) this.#heldSince = now;
    this.#held.push({ time: new Date().toISOString(), node: this.#node, ...entry });
    clearTimeout(this.#release);
    const leftMs = this.#heldSince + HELD_MAX_MS - now;
    if (leftMs > 0) this.#release = setTimeout(() => this.flush(), Math.min(QUIET_MS, leftMs));
    else this.flush();
  }

  /** What is held back goes to file and followers now. */
  flush(): void {
    clearTimeout(this.#release);
    const lines = this.#held.splice(0);
    if (lines.length === 0) return;
    this.#file.write(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
    for (const line of lines) {
      this.#lines.push(line);
      this.#uptime.add(line);
      this.#news.emit('line', line);
    }
    this.#forgetOldest();
  }

  /** The newest `count` entries, oldest of them first. */
  last(count = Infinity): readonly JournalLine[] {
    this.flush();
    if (this.#past !== null && count > this.#lines.length) {
      this.#lines.unshift(...linesOf(this.#past));
      this.#closePast();
      this.#forgetOldest();
    }
    return this.#lines.slice(Math.max(0, this.#lines.length - count));
  }

  /** Calls back for each new entry until the returned function is called. */
  follow(onLine: (line: JournalLine) => void): () => void {
    this.#news.on('line', onLine);
    return () => this.#news.off('line', onLine);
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

/** What earlier runs wrote. It is read when somebody asks, since a restart has to be quick; the descriptor outlasts a rotation. */
interface Past {
  file: number;
  bytes: number;
}

/** An unreadable journal does not keep the daemon from serving. If it cannot be written either, the first line raises an alarm. */
function openPast(path: string): Past | null {
  try {
    const file = openSync(path, 'r');
    return { file, bytes: fstatSync(file).size };
  } catch {
    return null;
  }
}

/** Lines that do not parse (a daemon died while it wrote) are passed over. */
function linesOf(past: Past): JournalLine[] {
  const lines: JournalLine[] = [];
  for (const text of textOf(past).split('\n').slice(-KEPT_IN_MEMORY)) {
    try {
      if (text !== '') lines.push(JSON.parse(text) as JournalLine);
    } catch {
      continue;
    }
  }
  return lines;
}

function textOf({ file, bytes }: Past): string {
  try {
    const buffer = Buffer.allocUnsafe(bytes);
    return buffer.toString('utf8', 0, readSync(file, buffer, 0, bytes, 0));
  } catch {
    return '';
  }
}
