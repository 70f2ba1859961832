/** The journal as the daemon keeps it: the newest entries in memory, all of them in a bounded file of the state directory. */
import { EventEmitter } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JournalLine } from '../client/document.js';
import type { JournalEntry } from '../status.js';
import { LastingFile } from './lasting-file.js';
import { UptimeLog } from './uptime-log.js';

const KEPT_IN_MEMORY = 5000;
const FILE_NAME = 'journal.jsonl';
const FILE_SIZE = '5M';
const FILES_KEPT = 4;

export class Journal {
  readonly #lines: JournalLine[] = [];
  readonly #news = new EventEmitter().setMaxListeners(0);
  readonly #node: string;
  readonly #file: LastingFile;
  readonly #uptime: UptimeLog;

  /** `onTrouble`: as that of `LastingFile`. Entries go on being kept in memory. */
  constructor(stateDir: string, node: string, onTrouble: (error: Error | null) => void) {
    this.#node = node;
    this.#lines.push(...tailOf(read(join(stateDir, FILE_NAME))));
    this.#file = new LastingFile(FILE_NAME, { path: stateDir, size: FILE_SIZE, maxFiles: FILES_KEPT }, onTrouble);
    this.#uptime = new UptimeLog(stateDir);
  }

  add(entry: JournalEntry): JournalLine {
    const line: JournalLine = { time: new Date().toISOString(), node: this.#node, ...entry };
    this.#lines.push(line);
    if (this.#lines.length > KEPT_IN_MEMORY) this.#lines.splice(0, this.#lines.length - KEPT_IN_MEMORY);
    this.#file.write(JSON.stringify(line) + '\n');
    this.#uptime.add(line);
    this.#news.emit('line', line);
    return line;
  }

  /** The newest `count` entries, oldest of them first. */
  last(count = Infinity): readonly JournalLine[] {
    return count >= this.#lines.length ? [...this.#lines] : this.#lines.slice(this.#lines.length - count);
  }

  /** Calls back for each new entry until the returned function is called. */
  follow(onLine: (line: JournalLine) => void): () => void {
    this.#news.on('line', onLine);
    return () => this.#news.off('line', onLine);
  }

  async close(): Promise<void> {
    await Promise.all([this.#file.close(), this.#uptime.close()]);
  }
}

/**
 * An unreadable journal does not keep the daemon from serving. If it cannot be written either, the first line raises an
 * alarm.
 */
function read(path: string): string {
  try {
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  } catch {
    return '';
  }
}

/** Lines that do not parse (a daemon died while it wrote) are passed over. */
function tailOf(past: string): JournalLine[] {
  const lines: JournalLine[] = [];
  for (const text of past.split('\n').slice(-KEPT_IN_MEMORY)) {
    try {
      if (text !== '') lines.push(JSON.parse(text) as JournalLine);
    } catch {
      continue;
    }
  }
  return lines;
}
