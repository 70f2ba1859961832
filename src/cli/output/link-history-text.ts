/** Formats the output of `baton links --history`. */

import type { Ms } from '../../base/time.js';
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
import { isTargetPath } from '../../render/measured-paths.js';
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

/** The measured times of two paths in one period can differ by one sample. */
const SPAN_TOLERANCE_MS: Ms = 5000;

/** Maps each sender to the periods in which a path from it was dead, and those to the time for which that was measured. */
type Silences = Map<string, Map<number, Ms>>;

function findSilences({ paths }: LinkHistory): Silences {
  const silences: Silences = new Map();
  for (const { from, to, points } of paths) {
    if (isTargetPath({ to })) continue;
    const periods = silences.get(from) ?? new Map<number, Ms>();
    for (const { at, spanMs, peakLossRatio } of points) {
      if (peakLossRatio === 1) periods.set(at, Math.max(periods.get(at) ?? 0, spanMs));
    }
    silences.set(from, periods);
  }
  return silences;
}

/** Returns the periods in which the path was not measured throughout, because its receiver was cut off and could not report. */
function unmeasuredPeriods({ to, points }: PathHistory, silences: Silences): number[] {
  const measuredMs = new Map(points.map(({ at, spanMs }) => [at, spanMs]));
  return [...(silences.get(to) ?? [])]
    .filter(([at, spanMs]) => spanMs - (measuredMs.get(at) ?? 0) > SPAN_TOLERANCE_MS)
    .map(([at]) => at);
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
  const silences = findSilences(history);
  const paths = worstPathsFirst(history).map(({ from, to, points, total }) => {
    const unmeasured = unmeasuredPeriods({ from, to, points }, silences);
    const peaks = new Map<number, number>();
    for (const point of points) {
      if (point.peakLossRatio === 0 && unmeasured.includes(point.at)) continue;
      const stepsAgo = Math.round((until - point.at) / stepMs);
      // A point of coarse records covers several periods.
      for (let i = 0; i === 0 || i < Math.floor(point.spanMs / stepMs); i++) {
        peaks.set(stepsAgo + i, Math.max(peaks.get(stepsAgo + i) ?? 0, point.peakLossRatio));
      }
    }
    return { from, to, total, peaks, isLossUnknown: unmeasured.length > 0 && total.peakLossRatio === 0 };
  });
  const recordedSteps = 1 + Math.max(...paths.map(({ peaks }) => Math.max(...peaks.keys())));
  const steps = isFitted ? Math.min(recordedSteps, LINK_HISTORY_STEPS) : LINK_HISTORY_STEPS;
  const rows = paths.map(({ from, to, total, peaks, isLossUnknown }) => {
    const marks = Array.from({ length: steps }, (_, i) => mark(peaks.get(i), paint)).reverse();
    const losses = [total.lossRatio, total.peakLossRatio].map((it) =>
      isLossUnknown ? paint.dim('.') : formatLoss(it),
    );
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
