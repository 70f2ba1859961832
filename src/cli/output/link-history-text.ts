/** Formats the output of `baton links --history`. */
import {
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
/** Losses belong to one episode unless the path was measured for this long between them, without a loss. */
const EPISODE_GAP_MS: Ms = 10 * MINUTE_MS;

function mark(peakLossRatio: number | undefined, paint: Colorizer): string {
  if (peakLossRatio === undefined) return paint.dim('.');
  if (peakLossRatio === 0) return paint.good('_');
  if (peakLossRatio >= 0.05) return paint.bad(peakLossRatio === 1 ? 'x' : '█');
  return paint.warn(peakLossRatio < 0.01 ? '▂' : '▄');
}

/** Returns each path with the total of its points. The paths with the most loss come first. */
export function worstPathsFirst({ until, paths }: LinkHistory): (PathHistory & { total: LinkHistoryPoint })[] {
  return paths
    .map((path) => ({ ...path, total: mergePoints(path.points, until) }))
    .sort((a, b) => b.total.lossRatio - a.total.lossRatio);
}

/** `history` must have the default number of periods. */
export function linkHistoryText(history: LinkHistory, paint: Colorizer): string[] {
  const { until, spanMs = LINK_HISTORY_MS, stepMs = HOUR_MS } = history;
  if (history.paths.length === 0) return ['batond has not measured any path in this time range.'];
  const time = (ms?: number): string => (ms === undefined ? paint.dim('.') : formatLatency(ms));
  const rows = worstPathsFirst(history).map(({ from, to, points, total }) => {
    const peaks = new Map<number, number>();
    for (const point of points) {
      const stepsAgo = Math.round((until - point.at) / stepMs);
      // A point of coarse records covers several periods.
      for (let i = 0; i === 0 || i < Math.floor(point.spanMs / stepMs); i++)
        peaks.set(stepsAgo + i, Math.max(peaks.get(stepsAgo + i) ?? 0, point.peakLossRatio));
    }
    const marks = Array.from({ length: LINK_HISTORY_STEPS }, (_, i) => mark(peaks.get(i), paint)).reverse();
    const losses = [total.lossRatio, total.peakLossRatio].map(formatLoss);
    return [from, to, ...losses, ...[total.roundTripMs, total.spreadMs?.[4], total.jitterMs].map(time), marks.join('')];
  });
  const range = spanMs === LINK_HISTORY_MS ? '24 h' : formatTimeSpan(spanMs);
  const columns = [
    { title: 'sender' },
    { title: 'receiver' },
    ...['loss', 'worst', 'round trip', 'slowest', 'jitter'].map((title) => ({ title, align: 'right' as const })),
    { title: `${range} ago`.padEnd(LINK_HISTORY_STEPS - 'now'.length) + 'now' },
  ];
  const legend = `Each mark is the worst loss in ${formatTimeSpan(stepMs)}:  ${MARKS}`;
  return [...formatTable(columns, rows, paint.dim), paint.dim(legend)];
}

/** Says when the episode with the most loss began and ended. The path must have its finest points. */
export function lossEpisodeText({ from, to, points }: PathHistory, until: number): string | null {
  const episodes: LinkHistoryPoint[][] = [];
  let clean: LinkHistoryPoint[] = [];
  const totalMs = (some: readonly LinkHistoryPoint[]): Ms => some.reduce((sum, { spanMs }) => sum + spanMs, 0);
  for (const point of points) {
    if (point.lossRatio === 0) {
      clean.push(point);
      continue;
    }
    if (episodes.length === 0 || totalMs(clean) >= EPISODE_GAP_MS) episodes.push([point]);
    else episodes.at(-1)!.push(...clean, point);
    clean = [];
  }
  const [worst] = episodes
    .map((episode) => ({ start: episode[0]!.at - episode[0]!.spanMs, ...mergePoints(episode, episode.at(-1)!.at) }))
    .sort((a, b) => b.lossRatio * b.spanMs - a.lossRatio * a.spanMs);
  if (worst === undefined) return null;
  const clock = (at: number): string => new Date(at).toISOString().slice(0, 16).replace('T', ' ');
  const loss = `${formatLoss(worst.lossRatio)} of its frames`;
  return worst.at === points.at(-1)!.at && until - worst.at < MINUTE_MS
    ? `${from} → ${to} has lost ${loss} since ${clock(worst.start)} UTC.`
    : `${from} → ${to} lost ${loss} between ${clock(worst.start)} and ${clock(worst.at)} UTC.`;
}
