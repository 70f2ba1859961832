/** Formats the output of `baton links --history`. */
import { HOUR_MS, LINK_HISTORY_MS, mergePoints, type LinkHistory } from '../../client/link-history.js';
import type { Colorizer } from '../../render/text/colors.js';
import { formatLatency, formatLoss } from '../../render/text/link-words.js';
import { formatTable } from '../../render/text/table.js';

const HOURS = LINK_HISTORY_MS / HOUR_MS;
const LEGEND = 'Each mark is the worst loss in one hour:  _ none   ▂ under 1%   ▄ under 5%   █ more   . not measured';

function hourMark(peakLossRatio: number | undefined, paint: Colorizer): string {
  if (peakLossRatio === undefined) return paint.dim('.');
  if (peakLossRatio === 0) return paint.good('_');
  if (peakLossRatio >= 0.05) return paint.bad('█');
  return paint.warn(peakLossRatio < 0.01 ? '▂' : '▄');
}

/** `history` must have one point for each hour. The paths with the most loss come first. */
export function linkHistoryText({ until, paths }: LinkHistory, paint: Colorizer): string[] {
  if (paths.length === 0)
    return ['There is no history yet. batond samples the paths between interfaces once a minute.'];
  const time = (ms?: number): string => (ms === undefined ? paint.dim('.') : formatLatency(ms));
  const rows = paths
    .map((path) => ({ ...path, day: mergePoints(path.points, until) }))
    .sort((a, b) => b.day.lossRatio - a.day.lossRatio)
    .map(({ from, to, points, day }) => {
      const peaks = new Map(points.map(({ at, peakLossRatio }) => [(until - at) / HOUR_MS, peakLossRatio]));
      const marks = Array.from({ length: HOURS }, (_, i) => hourMark(peaks.get(HOURS - 1 - i), paint));
      const losses = [day.lossRatio, day.peakLossRatio].map(formatLoss);
      return [from, to, ...losses, time(day.roundTripMs), time(day.jitterMs), marks.join('')];
    });
  const columns = [
    { title: 'sender' },
    { title: 'receiver' },
    ...['loss', 'worst', 'round trip', 'jitter'].map((title) => ({ title, align: 'right' as const })),
    { title: `${HOURS} h ago`.padEnd(HOURS - 'now'.length) + 'now' },
  ];
  return [...formatTable(columns, rows, paint.dim), paint.dim(LEGEND)];
}
