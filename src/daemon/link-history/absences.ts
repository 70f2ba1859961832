/**
 * Stores the times in which a node's batond was paused or not running, and takes them out of the records. A node can report
 * such a time only afterward, when its paths have long been recorded as dead, so the records are corrected as they are read.
 */

import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isText } from '../../base/guards.js';
import type { Ms } from '../../base/time.js';
import { MINUTE_MS } from '../../client/link-history.js';
import { readRegularFile } from '../../config/reading/bounded-file.js';
import { replaceFile } from '../../config/replace-file.js';
import { nodeOf } from '../../core/health/state.js';
import type { Absence, PathTableStatus } from '../../core/reporting/link-status.js';
import { periodEnd } from './periods.js';
import type { HistoryRecord, PathPoint } from './record.js';
import { SAMPLE_EACH_MS } from './sampler.js';

const FORMAT = 1;
const ABSENCES_KEPT = 1000;

const touches = ({ from, to }: PathPoint, node: string): boolean => nodeOf(from) === node || nodeOf(to) === node;

function isAbsence(value: unknown): value is Absence {
  const { node, from, until } = (value ?? {}) as Record<string, unknown>;
  return isText(node) && Number.isFinite(from) && Number.isFinite(until);
}

export class Absences {
  readonly #path: string;
  /** They have wall-clock times. */
  #known: Absence[] = [];
  #isLoaded = false;
  #isSaved = true;
  /** For each node, when one of its paths was last sampled as dead, and the end of its last reported absence. Both are monotonic. */
  readonly #deadAt = new Map<string, Ms>();
  readonly #reportedUntil = new Map<string, Ms>();

  constructor(path: string) {
    this.#path = path;
  }

  get needsSaving(): boolean {
    return !this.#isSaved;
  }

  /** Keeps the new absences that have made a path look dead. `points` are the samples of the table, at the wall-clock time `at`. */
  note({ now, absences = [] }: PathTableStatus, points: readonly PathPoint[], at: number): void {
    for (const { from, to, point } of points) {
      if (point.lossRatio === 1) for (const end of [from, to]) this.#deadAt.set(nodeOf(end), now);
    }
    for (const { node, from, until } of absences) {
      if (this.#reportedUntil.get(node) === until || (this.#deadAt.get(node) ?? -Infinity) < from) continue;
      this.#reportedUntil.set(node, until);
      const absence = { node, from: Math.round(at - now + from), until: Math.round(at - now + until) };
      // A node extends its absence if another follows at once.
      const others = this.#known.filter((it) => it.node !== node || Math.abs(it.from - absence.from) > SAMPLE_EACH_MS);
      this.#known = [...others, absence].slice(-ABSENCES_KEPT);
      this.#isSaved = false;
    }
  }

  /** A file that is missing, damaged or of another format lists nothing. */
  async load(): Promise<void> {
    if (this.#isLoaded) return;
    const stored = (await readRegularFile(this.#path)
      .then((bytes) => JSON.parse(bytes.toString()) as unknown)
      .catch(() => null)) as { format?: unknown; absences?: unknown } | null;
    const earlier =
      stored?.format === FORMAT && Array.isArray(stored.absences) ? stored.absences.filter(isAbsence) : [];
    this.#known = [...earlier, ...this.#known].slice(-ABSENCES_KEPT);
    this.#isLoaded = true;
  }

  /** Throws `NodeJS.ErrnoException`. */
  async save(): Promise<void> {
    if (this.#isSaved) return;
    await this.load();
    const absences = this.#known;
    await mkdir(dirname(this.#path), { recursive: true, mode: 0o750 });
    await replaceFile(this.#path, `${JSON.stringify({ format: FORMAT, absences })}\n`, { ignoreExisting: true });
    this.#isSaved = absences === this.#known;
  }

  /** Returns the points of a record without the time in which their paths only looked dead. `periodMs` is that of its source. */
  correct({ at, points }: HistoryRecord, periodMs: Ms): PathPoint[] {
    const start = periodMs < MINUTE_MS ? at - periodMs : periodEnd(at, periodMs) - periodMs;
    // The sample after the return can still show a dead path.
    const overlapping = this.#known.filter(({ from, until }) => from < at && until + SAMPLE_EACH_MS > start);
    if (overlapping.length === 0) return points;
    return points.flatMap((path) => {
      const own = overlapping.filter(({ node }) => touches(path, node));
      if (path.point.peakLossRatio < 1 || own.length === 0) return path;
      const absentMs = own.reduce((sum, it) => sum + Math.max(0, Math.min(at, it.until) - Math.max(start, it.from)), 0);
      return withoutDeadTime(path, absentMs, own.length);
    });
  }
}

/** The samples date each end of an absence only roughly, so a small remainder belongs to it too. */
function withoutDeadTime({ point, ...ends }: PathPoint, absentMs: Ms, count: number): PathPoint[] {
  const lostMs = point.lossRatio * point.spanMs;
  const hasOtherLoss = lostMs - absentMs > 2 * SAMPLE_EACH_MS * count;
  const removedMs = hasOtherLoss ? absentMs : lostMs;
  const spanMs = Math.round(point.spanMs - removedMs);
  if (spanMs < SAMPLE_EACH_MS) return [];
  const lossRatio = Math.min(1, (lostMs - removedMs) / spanMs);
  return [{ ...ends, point: { ...point, spanMs, lossRatio, peakLossRatio: hasOtherLoss ? 1 : 0 } }];
}
