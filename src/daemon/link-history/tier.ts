/**
 * Stores the records of one resolution. Each file covers a fixed time and is named after its start, as in
 * `1m-2026-11-01T14.jsonl`, so that a query opens only the files that it needs, and expiry deletes whole files.
 */

import { constants } from 'node:fs';
import { appendFile, mkdir, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Ms } from '../../base/time.js';
import { DAY_MS, HOUR_MS, LINK_HISTORY_MAX_MS, MINUTE_MS } from '../../client/link-history.js';
import { MIB, readRegularFile } from '../../config/reading/bounded-file.js';
import { periodEnd } from './periods.js';
import { decodeRecord, timeOfRecord } from './record.js';

export interface TierSettings {
  name: string;
  periodMs: Ms;
  /** It is a multiple of the next tier's period, so that the next tier can continue exactly where this one ends. */
  fileMs: Ms;
  /** The tier covers `keptMs` if that fits into `TIER_BYTES_MAX`, and `keptAlwaysMs` in any case. */
  keptMs: Ms;
  keptAlwaysMs: Ms;
}

/** The finest tier comes first. Each of the others is computed from the one before it. */
export const TIERS: readonly TierSettings[] = [
  { name: '1m', periodMs: MINUTE_MS, fileMs: HOUR_MS, keptMs: 2 * DAY_MS, keptAlwaysMs: 0 },
  { name: '10m', periodMs: 10 * MINUTE_MS, fileMs: 6 * HOUR_MS, keptMs: 10 * DAY_MS, keptAlwaysMs: 0 },
  { name: '1h', periodMs: HOUR_MS, fileMs: DAY_MS, keptMs: 100 * DAY_MS, keptAlwaysMs: 0 },
  { name: '6h', periodMs: 6 * HOUR_MS, fileMs: 5 * DAY_MS, keptMs: LINK_HISTORY_MAX_MS, keptAlwaysMs: 90 * DAY_MS },
];
export const TIER_BYTES_MAX = 16 * MIB;

const APPEND = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK;
const NEWLINE = 10;

/** Yields the lines of a file. A file that cannot be read counts as empty. */
export async function* linesOfFile(path: string): AsyncIterable<string> {
  const bytes = await readRegularFile(path).catch(() => Buffer.alloc(0));
  for (let start = 0; start < bytes.length;) {
    const newline = bytes.indexOf(NEWLINE, start);
    const end = newline < 0 ? bytes.length : newline;
    yield bytes.toString('utf8', start, end);
    start = end + 1;
  }
}

/** Encoded records of one resolution, in files or in memory. */
export interface RecordSource {
  periodMs: Ms;
  /** Returns the time after which the source is complete, or Infinity if it is empty. */
  start(): Promise<number>;
  /** Yields the records that are later than `after` and no later than `until`, oldest first. */
  lines(after: number, until: number): AsyncIterable<string> | Iterable<string>;
}

export class Tier implements RecordSource {
  readonly periodMs: Ms;
  readonly #folder: string;
  readonly #settings: TierSettings;

  constructor(folder: string, settings: TierSettings) {
    this.periodMs = settings.periodMs;
    this.#folder = folder;
    this.#settings = settings;
  }

  async start(): Promise<number> {
    return (await this.#fileStarts())[0] ?? Infinity;
  }

  async *lines(after: number, until: number): AsyncIterable<string> {
    for (const start of await this.#fileStarts()) {
      if (start + this.#settings.fileMs <= after || start >= until) continue;
      for await (const line of linesOfFile(this.#pathOf(start))) {
        const at = timeOfRecord(line);
        if (at > after && at <= until) yield line;
      }
    }
  }

  /** Returns the time of the newest record, or 0. Records from a time when the clock was ahead do not count. */
  async newestTime(now: number): Promise<number> {
    for (const start of (await this.#fileStarts()).reverse()) {
      const lines: string[] = [];
      for await (const line of this.lines(start, Math.min(now, start + this.#settings.fileMs))) lines.push(line);
      const newest = lines.findLast((line) => decodeRecord(line) !== null);
      if (newest !== undefined) return timeOfRecord(newest);
    }
    return 0;
  }

  /** Appends encoded records, which must be in order. Throws `NodeJS.ErrnoException`. */
  async append(lines: readonly string[]): Promise<void> {
    const { fileMs } = this.#settings;
    const texts = new Map<number, string>();
    for (const line of lines) {
      const start = periodEnd(timeOfRecord(line), fileMs) - fileMs;
      texts.set(start, (texts.get(start) ?? '') + line);
    }
    if (texts.size > 0) await mkdir(this.#folder, { recursive: true, mode: 0o750 });
    for (const [start, text] of texts) await appendFile(this.#pathOf(start), text, { flag: APPEND, mode: 0o640 });
  }

  /** Deletes the oldest files. It counts files instead of reading the clock, so that a wrong date cannot erase them. */
  async expire(): Promise<void> {
    const { fileMs, keptMs, keptAlwaysMs } = this.#settings;
    let bytes = 0;
    for (const [newerFiles, start] of (await this.#fileStarts()).reverse().entries()) {
      const path = this.#pathOf(start);
      bytes += (await stat(path)).size;
      // The newest file may have only just begun.
      const coveredMs = (newerFiles - 1) * fileMs;
      if (coveredMs >= (bytes > TIER_BYTES_MAX ? keptAlwaysMs : keptMs)) await rm(path);
    }
  }

  #pathOf(start: number): string {
    return join(this.#folder, `${this.#settings.name}-${new Date(start).toISOString().slice(0, 13)}.jsonl`);
  }

  async #fileStarts(): Promise<number[]> {
    const pattern = new RegExp(`^${this.#settings.name}-(\\d{4}-\\d\\d-\\d\\dT\\d\\d)\\.jsonl$`);
    const names = await readdir(this.#folder).catch(() => []);
    const starts = names.flatMap((name) => pattern.exec(name)?.[1] ?? []).map((hour) => Date.parse(`${hour}:00Z`));
    return starts.filter(Number.isFinite).sort((a, b) => a - b);
  }
}
