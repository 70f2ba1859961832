/** Formats the output of `baton links --history`. */
import {
  DAY_MS,
  HOUR_MS,
  LINK_HISTORY_MS,
  LINK_HISTORY_STEPS,
  mergePoints,
  MINUTE_MS,
  type LinkHistory,
  type LinkHistoryPoint,
} from '../../client/link-history.js';
import type { Ms } from '../../core/input.js';
import type { Colorizer } from '../../render/text/colors.js';
import { formatLatency, formatLoss } from '../../render/text/link-words.js';
import { formatTable } from '../../render/text/table.js';
import { formatTimeSpan } from '../../render/text/words.js';

type PathHistory = LinkHistory['paths'][number];

const MARKS = '_ none   ▂ under 1%   ▄ under 5%   █ more   x dead   . unknown';

function mark(peakLossRatio: number | undefined, paint: Colorizer): string {
  if (peakLossRatio === undefined) return paint.dim('.');
  if (peakLossRatio === 0) return paint.good('_');
  if (peakLossRatio >= 0.05) return paint.bad(peakLossRatio === 1 ? 'x' : '█');
  return paint.warn(peakLossRatio < 0.01 ? '▂' : '▄');
}

/** Returns each path with the total of its points. The paths with the most loss come first. */
function worstPathsFirst({ until, paths }: LinkHistory): (PathHistory & { total: LinkHistoryPoint })[] {
  return paths
    .map((path) => ({ ...path, total: mergePoints(path.points, until) }))
    .sort((a, b) => b.total.lossRatio - a.total.lossRatio);
}

/** `history` must have the default number of periods. With `isFitted`, the bar begins with the first recorded period. */
export function linkHistoryText(history: LinkHistory, paint: Colorizer, isFitted = false): string[] {
  const { until, spanMs = LINK_HISTORY_MS, stepMs = HOUR_MS } = history;
  if (history.paths.length === 0) return ['batond has not measured any path in this time range.'];
  const time = (ms?: number): string => (ms === undefined ? paint.dim('.') : formatLatency(ms));
  const paths = worstPathsFirst(history).map(({ from, to, points, total }) => {
    const peaks = new Map<number, number>();
    for (const point of points) {
      const stepsAgo = Math.round((until - point.at) / stepMs);
      // A point of coarse records covers several periods.
      for (let i = 0; i === 0 || i < Math.floor(point.spanMs / stepMs); i++)
        peaks.set(stepsAgo + i, Math.max(peaks.get(stepsAgo + i) ?? 0, point.peakLossRatio));
    }
    return { from, to, total, peaks };
  });
  const recordedSteps = 1 + Math.max(...paths.map(({ peaks }) => Math.max(...peaks.keys())));
  const steps = isFitted ? Math.min(recordedSteps, LINK_HISTORY_STEPS) : LINK_HISTORY_STEPS;
  const rows = paths.map(({ from, to, total, peaks }) => {
    const marks = Array.from({ length: steps }, (_, i) => mark(peaks.get(i), paint)).reverse();
    const losses = [total.lossRatio, total.peakLossRatio].map(formatLoss);
    return [from, to, ...losses, ...[total.roundTripMs, total.spreadMs?.[4], total.jitterMs].map(time), marks.join('')];
  });
  const shownMs = (spanMs * steps) / LINK_HISTORY_STEPS;
  const range = shownMs === LINK_HISTORY_MS ? '24 h' : formatTimeSpan(shownMs);
  const hasRoom = `${range} ago now`.length <= steps;
  const columns = [
    { title: 'sender' },
    { title: 'receiver' },
    ...['loss', 'worst', 'round trip', 'slowest', 'jitter'].map((title) => ({ title, align: 'right' as const })),
    { title: hasRoom ? `${range} ago`.padEnd(steps - 'now'.length) + 'now' : `last ${range}` },
  ];
  const legend = `Each mark is the worst loss in ${formatTimeSpan(stepMs)}:  ${MARKS}`;
  return [...formatTable(columns, rows, paint.dim), paint.dim(legend)];
}

/** The periods of a fitted bar. With shorter ones, the worst loss would rest on too few probes. */
const FITTED_STEPS_MS: readonly Ms[] = [2, 5, 10, 15, 30].map((minutes) => minutes * MINUTE_MS);
const LONG_SPANS_MS: readonly Ms[] = [1, 4, 24].map((days) => days * DAY_MS);

/** Returns a shorter range that still has everything that `history` has recorded, or null if there is none. */
export function fittedSpanMs({ until, spanMs, stepMs, paths }: LinkHistory): Ms | null {
  if (spanMs === undefined || stepMs === undefined || paths.length === 0) return null;
  const oldest = Math.min(...paths.map(({ points }) => points[0]!.at - Math.max(stepMs, points[0]!.spanMs)));
  const spans = [...FITTED_STEPS_MS.map((ms) => ms * LINK_HISTORY_STEPS), ...LONG_SPANS_MS];
  return spans.find((ms) => ms >= until - oldest && ms < spanMs) ?? null;
}
