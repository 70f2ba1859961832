/** Renders the panel of charts: a large one of the selected or the worst path, and small ones of all paths, worst first. */

import type { Ms } from '../../../base/time.js';
import type { Control } from '../../../client/control.js';
import { mergePoints, type LinkHistory, type LinkHistoryPoint } from '../../../client/link-history.js';
import type { PathQualityStatus } from '../../../core/reporting/link-status.js';
import type { NodeStatus } from '../../../core/status.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { measuredPaths, pathKey } from '../../../render/measured-paths.js';
import { formatAttachment } from '../../../render/text/fault-text.js';
import { formatTimeSpan } from '../../../render/text/words.js';
import type { PathChartRequest, PathChartResponse } from '../protocol.js';
import { attachmentsByNic, compareNames } from '../wiring.js';
import { pathChart, smallPathChart, type ChartRange } from './path-chart.js';
import { describePathState, PATH_STATES, pathFigure, stateOfPath } from './path-state.js';

const SMALL_CHART_POINTS = 40;
const LARGE_CHART = { pointPx: 7, pointsMax: 240 };
/** The chart of a young history is stretched, down to this range. */
const SPAN_MIN_MS = 120_000;
/** A point needs several samples to have a spread. Only a very short range has points of a single sample. */
const STEP = { sampleMs: 5000, spreadMs: 20_000, pointsMin: 24 };
const REFRESH = { minMs: 5000, maxMs: 30_000, share: 1 / 180 };
/** This many rows of small charts are shown until the user asks for all. The width is that in the style sheet. */
const TILES = { rows: 6, widthPx: 218, columnsMin: 2 };

type HistorySource = Pick<Control, 'linkHistory'>;

interface ChartedPath {
  from: string;
  to: string;
  present: PathQualityStatus | undefined;
  points: LinkHistoryPoint[];
}

export async function pathsView(
  control: HistorySource,
  status: NodeStatus,
  request: PathChartRequest,
): Promise<PathChartResponse> {
  const { history, spanMs } = await readOverview(control, request.spanMs);
  const rangeOf = ({ until, stepMs }: LinkHistory, askedMs: Ms): ChartRange => ({
    until,
    spanMs,
    stepMs: stepMs ?? askedMs,
    zoneMs: request.zoneMs,
  });
  const paths = worstFirst(status, history);
  const stepMs = stepOf(spanMs, Math.min(LARGE_CHART.pointsMax, request.widthPx / LARGE_CHART.pointPx));
  // The present states are on the charts too, so they are refreshed long before a point is added to a month.
  const refreshMs = Math.min(Math.max(REFRESH.minMs, spanMs * REFRESH.share), REFRESH.maxMs);
  const [from = '', to = ''] = request.path.split(' ');
  const unmeasured = to === '' ? paths[0] : { from, to, present: undefined, points: [] };
  const shown = paths.find((path) => pathKey(path) === request.path) ?? unmeasured;
  if (shown === undefined) {
    return { html: markup`<p class="muted">No path has been measured yet.</p>`.source, refreshMs };
  }
  const detail = await control.linkHistory({ from: shown.from, to: shown.to, spanMs, stepMs });
  const large = pathChart(detail.paths[0]?.points ?? [], rangeOf(detail, stepMs), request.widthPx);
  const small = smallCharts(paths, shown, rangeOf(history, stepOf(spanMs, SMALL_CHART_POINTS)), request);
  const shortened =
    spanMs < request.spanMs
      ? markup`<p class="muted">The charts show only the last ${formatTimeSpan(spanMs)}, because nothing earlier is recorded in the selected range.</p>`
      : null;
  return {
    html: markup`${shortened}<div class="large-chart">${heading(shown, status)}${large}</div>${small}`.source,
    refreshMs,
  };
}

function stepOf(spanMs: Ms, points: number): Ms {
  const leastMs = Math.min(STEP.spreadMs, spanMs / STEP.pointsMin);
  return Math.round(Math.max(STEP.sampleMs, leastMs, spanMs / points));
}

/** Reads the history of all paths. If it covers less than half of the time range, the range is shortened to fit. */
async function readOverview(control: HistorySource, wantedMs: Ms): Promise<{ history: LinkHistory; spanMs: Ms }> {
  const read = (spanMs: Ms): Promise<LinkHistory> =>
    control.linkHistory({ spanMs, stepMs: stepOf(spanMs, SMALL_CHART_POINTS) });
  const history = await read(wantedMs);
  const ages = history.paths.flatMap(({ points: [first] }) => (first ? history.until - first.at + first.spanMs : []));
  const spanMs = Math.max(SPAN_MIN_MS, ...ages.map((ms) => Math.round(ms * 1.05)));
  return spanMs < wantedMs / 2 ? { history: await read(spanMs), spanMs } : { history, spanMs: wantedMs };
}

/**
 * Orders the paths by their present state, and then by their loss and delay. The figures count only by their order of
 * magnitude, so that noise does not reorder the charts at every refresh.
 */
function worstFirst(status: NodeStatus, history: LinkHistory): ChartedPath[] {
  const paths = new Map<string, ChartedPath>();
  for (const path of history.paths) paths.set(pathKey(path), { ...path, present: undefined });
  for (const present of measuredPaths(status)) {
    const points = paths.get(pathKey(present))?.points ?? [];
    paths.set(pathKey(present), { from: present.from, to: present.to, present, points });
  }
  const magnitude = (value: number): number => Math.round(Math.log10(1 + value) * 2);
  const ranked = [...paths.values()].map((path) => {
    const { present, points } = path;
    const pastLoss = points.length === 0 ? 0 : mergePoints(points, history.until).lossRatio;
    // A path that is no longer measured is not worse than a clean one, unless its history is.
    const state = PATH_STATES.indexOf(present?.state ?? 'clean');
    const delayMs = present?.state === 'slow' ? (present.roundTripMs ?? 0) : 0;
    return { path, rank: [state, -magnitude(delayMs), -magnitude(pastLoss * 10_000), Number(present === undefined)] };
  });
  ranked.sort(
    (a, b) =>
      a.rank.map((value, i) => value - b.rank[i]!).find((difference) => difference !== 0) ??
      compareNames(pathKey(a.path), pathKey(b.path)),
  );
  return ranked.map(({ path }) => path);
}

function heading({ from, to, present }: ChartedPath, status: NodeStatus): Markup {
  const attachments = attachmentsByNic(status);
  const [first, second] = [from, to].map((end) => attachments.get(end)?.map(formatAttachment).join('; '));
  const ports = (first ?? second) === undefined ? '' : `${first ?? from} → ${second ?? to}`;
  return markup`<p class="path-head"><b>${from} → ${to}</b> <span class="chip ${stateOfPath(present)}">now ${describePathState(present)}</span> <small class="muted">${ports}</small></p>`;
}

function smallCharts(
  paths: readonly ChartedPath[],
  shown: ChartedPath,
  range: ChartRange,
  { isAll, widthPx }: PathChartRequest,
): Markup {
  const count = TILES.rows * Math.max(TILES.columnsMin, Math.floor(widthPx / TILES.widthPx));
  const tiles = (isAll ? paths : paths.slice(0, count)).map((path) => {
    const { from, to, present, points } = path;
    return markup`<button type="button" class="${stateOfPath(present)}" data-key="${pathKey(path)}" data-path="${pathKey(path)}" aria-current="${String(path === shown)}"><span>${from} → ${to}</span> <b>${pathFigure(present)}</b>${smallPathChart(points, range)}</button>`;
  });
  const more = markup`<button id="all-paths" type="button">${isAll ? `Show only the worst ${count}` : `Show all ${paths.length} paths`}</button>`;
  return markup`<h3>All paths, worst first</h3><div class="small-charts">${tiles}</div>${paths.length > count ? more : null}`;
}
