/** Defines the history of loss and latency that the control socket returns. Times are milliseconds since 1970. */
import type { Ms } from '../core/input.js';

export const HOUR_MS: Ms = 3_600_000;
export const LINK_HISTORY_MS: Ms = 24 * HOUR_MS;

/**
 * `from` and `to` select the sending and the receiving NIC, such as `alpha/eth0`. With both, the answer has every
 * sample of that path. Otherwise it has one point for each hour, counted back from the present.
 */
export interface LinkHistoryQuery {
  from?: string;
  to?: string;
}

export interface LinkHistoryPoint {
  /** The end of the period, and how much of the period was measured. */
  at: number;
  spanMs: Ms;
  /** The average over time. An average over probes would exaggerate loss, because loss starts a test with many probes. */
  lossRatio: number;
  /** The loss in the worst sample. */
  peakLossRatio: number;
  /** Both are absent if no round trip was measured. */
  roundTripMs?: Ms;
  jitterMs?: Ms;
}

export interface LinkHistory {
  /** The time of the answer. */
  until: number;
  /** The points of each path, oldest first. A period without measurements has no point. */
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
