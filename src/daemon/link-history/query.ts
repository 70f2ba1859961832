/** Answers a query of the link history from the coarsest records that are fine enough for it. */

import type { Ms } from '../../base/time.js';
import {
  LINK_HISTORY_MAX_MS,
  LINK_HISTORY_MS,
  LINK_HISTORY_STEPS,
  mergePoints,
  MINUTE_MS,
  type LatencySpread,
  type LinkHistory,
  type LinkHistoryPoint,
  type LinkHistoryQuery,
} from '../../client/link-history.js';
import { pathKey } from '../../render/measured-paths.js';
import type { Absences } from './absences.js';
import { Period } from './periods.js';
import { decodeRecord, rounded, timeOfRecord, type PathPoint } from './record.js';
import type { RecordSource } from './tier.js';
import type { Pause } from './upkeep.js';

/** The answer is serialized in one piece, which is the longest that a query occupies the thread. */
export const ANSWER_POINTS_MAX = 30_000;

/** `sources` are ordered from the finest to the coarsest. Throws if the range is too long. */
export async function queryHistory(
  sources: readonly RecordSource[],
  query: LinkHistoryQuery,
  now: number,
  pause: Pause,
  absences: Pick<Absences, 'correct'>,
): Promise<LinkHistory> {
  const { spanMs = LINK_HISTORY_MS } = query;
  if (spanMs > LINK_HISTORY_MAX_MS) throw new Error(`spanMs must be at most ${LINK_HISTORY_MAX_MS}`);
  const isOnePath = query.from !== undefined && query.to !== undefined;
  const stepMs = query.stepMs ?? (isOnePath ? undefined : spanMs / LINK_HISTORY_STEPS);
  const paths = new Map<string, LinkHistory['paths'][number]>();
  const period = new Period();
  let end = now;
  for await (const { line, periodMs } of linesAtResolution(sources, (stepMs ?? 2 * MINUTE_MS) / 2, now - spanMs, now)) {
    await pause();
    const record = decodeRecord(line, query);
    if (record === null) continue;
    const recordEnd = stepMs === undefined ? record.at : now - Math.floor((now - record.at) / stepMs) * stepMs;
    if (recordEnd !== end) addPoints(paths, period.take(end));
    end = recordEnd;
    period.add(absences.correct(record, periodMs));
    const steps = Math.floor(ANSWER_POINTS_MAX / Math.max(paths.size, record.points.length, 1));
    const leastStepMs = spanMs / Math.max(LINK_HISTORY_STEPS, steps);
    if (stepMs !== undefined && stepMs < leastStepMs) {
      return queryHistory(sources, { ...query, stepMs: leastStepMs }, now, pause, absences);
    }
  }
  addPoints(paths, period.take(end));
  const sorted = [...paths].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, path]) => path);
  return { until: now, spanMs, ...(stepMs !== undefined && { stepMs }), paths: sorted };
}

/**
 * Yields records that cover the range once, oldest first. Coarser sources supply the time that the chosen one no longer
 * has, and finer sources the time that it does not have yet.
 */
async function* linesAtResolution(
  sources: readonly RecordSource[],
  periodMs: Ms,
  after: number,
  now: number,
): AsyncIterable<{ line: string; periodMs: Ms }> {
  const chosen = Math.max(
    0,
    sources.findLastIndex((source) => source.periodMs <= periodMs),
  );
  const ends = sources.map(() => now);
  for (let i = chosen + 1; i < sources.length; i++) ends[i] = Math.min(ends[i - 1]!, await sources[i - 1]!.start());
  for (let i = sources.length - 1; i >= 0; i--) {
    for await (const line of sources[i]!.lines(after, ends[i]!)) {
      after = Math.max(after, timeOfRecord(line));
      yield { line, periodMs: sources[i]!.periodMs };
    }
  }
}

function addPoints(paths: Map<string, LinkHistory['paths'][number]>, added: readonly PathPoint[]): void {
  for (const { from, to, point } of added) {
    const key = pathKey({ from, to });
    const { points } = paths.getOrInsert(key, { from, to, points: [] });
    // Records are out of order if the clock was set back.
    const before = points.findLastIndex(({ at }) => at <= point.at);
    const same = points[before]?.at === point.at ? points[before] : undefined;
    if (same === undefined) points.splice(before + 1, 0, roundPoint(point));
    else points[before] = roundPoint(mergePoints([same, point], point.at));
  }
}

function roundPoint(point: LinkHistoryPoint): LinkHistoryPoint {
  point.lossRatio = rounded(point.lossRatio);
  if (point.roundTripMs !== undefined) point.roundTripMs = rounded(point.roundTripMs);
  if (point.jitterMs !== undefined) point.jitterMs = rounded(point.jitterMs);
  if (point.spreadMs !== undefined) point.spreadMs = point.spreadMs.map(rounded) as LatencySpread;
  return point;
}
