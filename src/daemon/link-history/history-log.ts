/**
 * Records the loss and latency of every path, and answers queries about them. The samples of the last minutes are in
 * memory, and older ones are in the tiers. It runs in the main thread, so all reading is done in short slices.
 *
 *   table of paths ─▶ samples ─▶ minutes ─▶ 10 minutes ─▶ hours ─▶ 6 hours
 */

import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Ms } from '../../base/time.js';
import { MINUTE_MS, type LinkHistory, type LinkHistoryQuery } from '../../client/link-history.js';
import type { PathTableStatus } from '../../core/reporting/link-status.js';
import { Absences } from './absences.js';
import { Period, periodEnd } from './periods.js';
import { queryHistory } from './query.js';
import { decodeRecord, encodeRecord, timeOfRecord } from './record.js';
import { PathSampler, SAMPLE_EACH_MS } from './sampler.js';
import { Tier, TIERS, type RecordSource } from './tier.js';
import { coarsen, importReleasedFiles } from './upkeep.js';

export const HISTORY_FOLDER = 'links';
/** The first samples follow each other more quickly, so that a chart has data soon after the start. */
const EARLY_SAMPLES = { count: 4, eachMs: 2000 };
const MINUTES_OF_SAMPLES = 10;
/** This many minutes wait in memory while the disk is full or does not answer. */
const UNWRITTEN_MINUTES_MAX = 60;
/** Minutes without loss are written this many at a time, because each append makes a file system write several blocks. */
const CLEAN_MINUTES_PER_WRITE = 3;
const SLICE_MS: Ms = 4;

export class LinkHistoryLog {
  readonly #stateDir: string;
  readonly #tiers: Tier[];
  readonly #absences: Absences;
  readonly #sampler = new PathSampler();
  /** The encoded samples, grouped by minute. The last group is the current minute. */
  #samples: string[][] = [];
  #unwritten: string[] = [];
  /** Only one job uses the files at a time. */
  #jobs: Promise<unknown> = Promise.resolve();
  #isWriting = false;
  #hasImported = false;
  /** The end of the period of the second tier in which the tiers were last filled. */
  #coarsenedIn = 0;
  #sliceEnd = 0;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** With `readTable`, the history takes its samples by itself. */
  constructor(stateDir: string, readTable?: () => Promise<PathTableStatus>) {
    this.#stateDir = stateDir;
    this.#tiers = TIERS.map((settings) => new Tier(join(stateDir, HISTORY_FOLDER), settings));
    this.#absences = new Absences(join(stateDir, HISTORY_FOLDER, 'absences.json'));
    if (readTable !== undefined) this.#scheduleSample(readTable, 0);
  }

  /** Takes a sample at the wall-clock time `now`. The result resolves when any complete minute has been written. */
  async add(table: PathTableStatus, now: number): Promise<void> {
    const last = this.#samples.at(-1)?.at(-1);
    const isMinuteOver = last !== undefined && periodEnd(timeOfRecord(last), MINUTE_MS) !== periodEnd(now, MINUTE_MS);
    if (isMinuteOver) this.#endMinute();
    const points = this.#sampler.sample(table, now);
    this.#absences.note(table, points, now);
    if (this.#samples.length === 0) this.#samples.push([]);
    if (points.length > 0) this.#samples.at(-1)!.push(encodeRecord({ at: now, points }));
    if (!isMinuteOver || this.#isWriting || this.#mayPostponeWrite()) return;
    this.#isWriting = true;
    await this.#run(() => this.#write(now));
    this.#isWriting = false;
  }

  /** Throws if the query's range is too long. */
  read(query: LinkHistoryQuery, now?: number): Promise<LinkHistory> {
    return this.#run(async () => {
      const until = now ?? Date.now();
      if (!this.#hasImported) await this.#write(until);
      await this.#absences.load();
      await this.#pause();
      const [minutes, ...coarser] = this.#tiers;
      const sources = [
        inMemory(SAMPLE_EACH_MS, this.#samples.flat()),
        inMemory(MINUTE_MS, [...this.#unwritten, ...this.#currentMinute()]),
        minutes!,
        ...coarser,
      ];
      return queryHistory(sources, query, until, this.#pause, this.#absences);
    });
  }

  /** Interrupts any long job, because a restarted batond must be running again before its lease expires. */
  async close(now = Date.now()): Promise<void> {
    clearTimeout(this.#timer);
    this.#isClosed = true;
    this.#endMinute();
    if (this.#unwritten.length > 0 || this.#absences.needsSaving) await this.#run(() => this.#write(now));
    await this.#jobs;
  }

  #scheduleSample(readTable: () => Promise<PathTableStatus>, taken: number): void {
    const sample = async (): Promise<void> => {
      const table = await readTable().catch(() => null);
      if (this.#isClosed) return;
      this.#scheduleSample(readTable, taken + 1);
      if (table !== null) await this.add(table, Date.now());
    };
    const delayMs = taken < EARLY_SAMPLES.count ? EARLY_SAMPLES.eachMs : SAMPLE_EACH_MS;
    this.#timer = setTimeout(() => void sample(), delayMs).unref();
  }

  /** Returns the record of the current minute, if it has any samples. */
  #currentMinute(): string[] {
    const records = (this.#samples.at(-1) ?? []).flatMap((line) => decodeRecord(line) ?? []);
    const at = records.at(-1)?.at;
    if (at === undefined) return [];
    const period = new Period();
    for (const { points } of records) period.add(points);
    const points = period.take(at);
    // A sample has too few probes to stand for the worst loss, unless it shows a dead path.
    for (const { point } of points) if (point.peakLossRatio < 1) point.peakLossRatio = point.lossRatio;
    return [encodeRecord({ at, points })];
  }

  #mayPostponeWrite(): boolean {
    const { length } = this.#unwritten;
    if (this.#absences.needsSaving) return false;
    if (this.#coarsenedIn === 0 || length === 0 || length >= CLEAN_MINUTES_PER_WRITE) return false;
    return this.#unwritten.every((line) => decodeRecord(line)?.points.every(({ point }) => point.lossRatio === 0));
  }

  #endMinute(): void {
    this.#unwritten = [...this.#unwritten, ...this.#currentMinute()].slice(-UNWRITTEN_MINUTES_MAX);
    this.#samples = [...this.#samples.slice(-MINUTES_OF_SAMPLES), []];
  }

  async #write(now: number): Promise<void> {
    const [minutes, next] = this.#tiers as [Tier, Tier];
    try {
      if (!this.#hasImported) await importReleasedFiles(this.#stateDir, minutes, now, this.#pause);
      this.#hasImported = true;
      for (const line of this.#unwritten) {
        await minutes.append([line]);
        this.#unwritten = this.#unwritten.filter((other) => other !== line);
      }
      await this.#absences.save();
      // A period is complete only when its last minute has been written.
      const oldest = this.#unwritten[0] ?? this.#samples.at(-1)?.[0];
      const writtenUntil = oldest === undefined ? now : Math.min(now, timeOfRecord(oldest));
      if (this.#isClosed || this.#coarsenedIn === periodEnd(writtenUntil, next.periodMs)) return;
      await coarsen(this.#tiers, writtenUntil, this.#pause);
      this.#coarsenedIn = periodEnd(writtenUntil, next.periodMs);
    } catch {
      // The next minute tries again. The event log is in the same directory, and raises an alarm if that is not writable.
    }
  }

  #run<T>(job: () => Promise<T>): Promise<T> {
    const result = this.#jobs.then(job);
    this.#jobs = result.catch(() => undefined);
    return result;
  }

  readonly #pause = async (): Promise<void> => {
    if (this.#isClosed) throw new Error('batond is shutting down');
    if (performance.now() < this.#sliceEnd) return;
    await nextTurn();
    this.#sliceEnd = performance.now() + SLICE_MS;
  };
}

function inMemory(periodMs: Ms, lines: readonly string[]): RecordSource {
  return {
    periodMs,
    start: () => Promise.resolve(lines.length === 0 ? Infinity : timeOfRecord(lines[0]!) - 1),
    lines: (after, until) => lines.filter((line) => timeOfRecord(line) > after && timeOfRecord(line) <= until),
  };
}
