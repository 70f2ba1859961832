/** Defines the history of loss and latency that the control socket returns. Times are milliseconds since 1970. */
import type { Ms } from '../core/input.js';

export const HOUR_MS: Ms = 3_600_000;
export const DAY_MS: Ms = 24 * HOUR_MS;
/** The default and the longest time range of a query. */
export const LINK_HISTORY_MS: Ms = DAY_MS;
export const LINK_HISTORY_MAX_MS: Ms = 400 * DAY_MS;

export interface LinkHistoryQuery {
  /** The sending NIC, such as `alpha/eth0`, and the receiving NIC or the ping target. */
  from?: string;
  to?: string;
  /** The time range, which ends at the present. The default is a day. */
  spanMs?: Ms;
  /**
   * The period of each point, counted back from the present. By default, a query with both `from` and `to` returns every
   * stored point, and any other query divides the range into 24 periods.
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
  /** The points of each path, oldest first. A period in which the path's state was unknown has no point. */
  paths: { from: string; to: string; points: LinkHistoryPoint[] }[];
}

/** Combines the points, of which there must be at least one, into a point that ends at `at`. */
export function mergePoints(points: readonly LinkHistoryPoint[], at: number): LinkHistoryPoint {
  const totalMs = (some: readonly LinkHistoryPoint[]): Ms => some.reduce((sum, { spanMs }) => sum + spanMs, 0);
  const mean = (field: 'lossRatio' | 'roundTripMs' | 'jitterMs'): number | undefined => {
    const known = points.filter((point) => point[field] !== undefined);
    if (known.length === 0) return undefined;
    return known.reduce((sum, point) => sum + point[field]! * point.spanMs, 0) / totalMs(known);
  };
  const [roundTripMs, jitterMs] = [mean('roundTripMs'), mean('jitterMs')];
  return {
    at,
    spanMs: totalMs(points),
    lossRatio: mean('lossRatio')!,
    peakLossRatio: points.reduce((peak, { peakLossRatio }) => Math.max(peak, peakLossRatio), 0),
    ...(roundTripMs !== undefined && { roundTripMs }),
    ...(jitterMs !== undefined && { jitterMs }),
  };
}
