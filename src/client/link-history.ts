/** Defines the history of loss and latency that the control socket returns. Times are milliseconds since 1970. */

import type { Ms } from '../base/time.js';

export const MINUTE_MS: Ms = 60_000;
export const HOUR_MS: Ms = 60 * MINUTE_MS;
export const DAY_MS: Ms = 24 * HOUR_MS;
/** The default and the longest time range of a query. */
export const LINK_HISTORY_MS: Ms = DAY_MS;
export const LINK_HISTORY_MAX_MS: Ms = 400 * DAY_MS;
/** The default number of periods in the time range. */
export const LINK_HISTORY_STEPS = 24;

export interface LinkHistoryQuery {
  /** The sending NIC, such as `alpha/eth0`, and the receiving NIC or the ping target. */
  from?: string;
  to?: string;
  /** The time range, which ends at the present. The default is a day. */
  spanMs?: Ms;
  /**
   * The period of each point, counted back from the present. By default, a query with both `from` and `to` returns a point
   * for each minute, as far as minutes are still stored. A point is longer than its period if only coarser records remain.
   */
  stepMs?: Ms;
}

/** The quartiles of a combined period are estimates. */
export type LatencySpread = [least: Ms, lowerQuartile: Ms, median: Ms, upperQuartile: Ms, most: Ms];

export interface LinkHistoryPoint {
  /** The end of the period, and how much of the period was measured. */
  at: number;
  spanMs: Ms;
  /** The average over time. An average over probes would exaggerate loss, because loss starts a test with many probes. */
  lossRatio: number;
  /** The worst loss in the period. It is 1 if the path was dead at any time. */
  peakLossRatio: number;
  /** These are absent if no round trip was measured. */
  roundTripMs?: Ms;
  jitterMs?: Ms;
  /** The spread of the round-trip time. It is also absent in the answers of version 0.4.0. */
  spreadMs?: LatencySpread;
}

export interface LinkHistory {
  /** The time of the answer. */
  until: number;
  spanMs: Ms;
  /** The period of the points, which is longer than requested if there would be too many. It is absent for points as stored. */
  stepMs?: Ms;
  /** The points of each path, oldest first. A period in which the path's state was unknown has no point. */
  paths: { from: string; to: string; points: LinkHistoryPoint[] }[];
}

/** Combines the points, of which there must be at least one, into a point that ends at `at`. */
export function mergePoints(points: readonly LinkHistoryPoint[], at: number): LinkHistoryPoint {
  if (points.length === 1) return { ...points[0]!, at };
  const sums = { spanMs: 0, loss: 0, peak: 0, timedMs: 0, roundTrip: 0, jitter: 0 };
  for (const { spanMs, lossRatio, peakLossRatio, roundTripMs, jitterMs = 0 } of points) {
    sums.spanMs += spanMs;
    sums.loss += lossRatio * spanMs;
    sums.peak = Math.max(sums.peak, peakLossRatio);
    if (roundTripMs === undefined) continue;
    sums.timedMs += spanMs;
    sums.roundTrip += roundTripMs * spanMs;
    sums.jitter += jitterMs * spanMs;
  }
  const { spanMs, timedMs } = sums;
  const merged: LinkHistoryPoint = { at, spanMs, lossRatio: sums.loss / spanMs, peakLossRatio: sums.peak };
  if (timedMs === 0) return merged;
  merged.roundTripMs = sums.roundTrip / timedMs;
  merged.jitterMs = sums.jitter / timedMs;
  merged.spreadMs = mergeSpreads(points, timedMs);
  return merged;
}

/** Each quartile of a point stands for the part of its time that is nearest to it. A point without a spread has its average. */
function mergeSpreads(points: readonly LinkHistoryPoint[], timedMs: Ms): LatencySpread {
  const values: { ms: Ms; weight: number }[] = [];
  const spread: LatencySpread = [Infinity, 0, 0, 0, 0];
  for (const { spanMs, roundTripMs, spreadMs } of points) {
    if (roundTripMs === undefined) continue;
    spread[0] = Math.min(spread[0], spreadMs?.[0] ?? roundTripMs);
    spread[4] = Math.max(spread[4], spreadMs?.[4] ?? roundTripMs);
    if (spreadMs === undefined || spreadMs[1] === spreadMs[3]) {
      values.push({ ms: spreadMs?.[2] ?? roundTripMs, weight: spanMs });
    } else {
      values.push(
        { ms: spreadMs[1], weight: 0.375 * spanMs },
        { ms: spreadMs[2], weight: 0.25 * spanMs },
        { ms: spreadMs[3], weight: 0.375 * spanMs },
      );
    }
  }
  let below = 0;
  let quartile = 1;
  for (const { ms, weight } of values.sort((a, b) => a.ms - b.ms)) {
    below += weight;
    while (quartile < 4 && 4 * below >= quartile * timedMs) spread[quartile++] = ms;
  }
  return spread;
}
