/** Renders the large and the small chart of one path's round-trip time and loss. */

import { scaleLinear } from 'd3-scale';
import type { Ms } from '../../../base/time.js';
import { DAY_MS, mergePoints, type LinkHistoryPoint } from '../../../client/link-history.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { formatLatency, formatLoss } from '../../../render/text/link-words.js';
import { column, latencyScaleEnd, LOSS_COLORS, periodsOf, smoke, spreadOf, type Period, type Scale } from './smoke.js';

/** The time range of a chart, which ends at `until`, and the period of each point. */
export interface ChartRange {
  until: number;
  spanMs: Ms;
  stepMs: Ms;
  /** The offset by which the user's time zone is ahead of UTC. */
  zoneMs: Ms;
}

const AXIS_PX = 54;
const PLOTS = { latency: { top: 8, bottom: 128 }, loss: { top: 146, bottom: 176 } };
const HEIGHT_PX = 196;
/** The style sheet stretches a small chart to the width of its tile. */
const SMALL = { width: 200, height: 40 };
const TICK_PX = 84;
const TICK_STEPS_MS = [
  ...[0.25, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60_000),
  ...[1, 2, 7, 14, 28].map((days) => days * DAY_MS),
];
const LOSS_SCALE_MIN = 0.02;
/** With shorter periods, the worst one has too few probes to be worth stating. */
const PEAK_STEP_MIN_MS = 120_000;

/** `points` are the path's samples, oldest first. */
export function pathChart(points: readonly LinkHistoryPoint[], range: ChartRange, widthPx: number): Markup {
  const { until, spanMs, stepMs } = range;
  const periods = periodsOf(points, stepMs);
  const x = scaleLinear([until - spanMs, until], [AXIS_PX, widthPx - 2]).clamp(true);
  const summary =
    points.length === 0 ? 'There are no samples in this time range.' : describe(mergePoints(points, until), stepMs);
  const tooltips = periods.map(
    (period) =>
      markup`<path d="${column(period, x, PLOTS.latency.top, PLOTS.loss.bottom)}"><title>${timeLabel(period.at, range)}\n${describe(period, stepMs)}</title></path>`,
  );
  const colors = LOSS_COLORS.map(({ name, label }) => markup`<span><i class="key ${name}"></i>${label}</span> `);
  return markup`<svg class="path-chart" width="${widthPx}" height="${HEIGHT_PX}" role="img" aria-label="${summary}">
${timeTicks(x, range, widthPx)}${latencyPlot(periods, x, widthPx)}${lossPlot(periods, x, widthPx)}<g class="tooltips">${tooltips}</g></svg>
<div class="chart-foot"><p class="legend">${summary}</p><p class="legend"><span><i class="key smoke"></i>spread of the round trip</span> <span>median, by loss:</span> ${colors}</p></div>`;
}

export function smallPathChart(points: readonly LinkHistoryPoint[], { until, spanMs, stepMs }: ChartRange): Markup {
  const periods = periodsOf(points, stepMs);
  const x = scaleLinear([until - spanMs, until], [0, SMALL.width]).clamp(true);
  const y = scaleLinear([0, latencyScaleEnd(periods)], [SMALL.height, 0]).clamp(true);
  // Whole numbers keep the page small when it has hundreds of charts.
  const rounded =
    (scale: Scale): Scale =>
    (value) =>
      Math.round(scale(value));
  return markup`<svg class="path-chart" viewBox="0 0 ${SMALL.width} ${SMALL.height}" preserveAspectRatio="none" aria-hidden="true">${smoke(periods, rounded(x), rounded(y))}</svg>`;
}

function describe(point: LinkHistoryPoint, stepMs: Ms): string {
  const { lossRatio, peakLossRatio } = point;
  const [average, worst] = [formatLoss(lossRatio), formatLoss(peakLossRatio)];
  const loss =
    average === worst || stepMs < PEAK_STEP_MIN_MS
      ? `Loss ${average}.`
      : `Loss ${average} on average, and ${worst} at worst.`;
  const spread = spreadOf(point)?.map(formatLatency);
  return spread === undefined ? loss : `${loss} Round trip ${spread[2]}, from ${spread[0]} to ${spread[4]}.`;
}

/** Returns the user's local time as `2027-01-31 14:05:09`. */
function timeLabel(at: number, { zoneMs }: ChartRange): string {
  return new Date(at + zoneMs).toISOString().slice(0, 19).replace('T', ' ');
}

function timeTicks(x: Scale, range: ChartRange, widthPx: number): Markup {
  const { until, spanMs, zoneMs } = range;
  const tickMs = TICK_STEPS_MS.find((ms) => ms >= (spanMs * TICK_PX) / (widthPx - AXIS_PX)) ?? 56 * DAY_MS;
  const ticks: Markup[] = [];
  for (let at = Math.ceil((until - spanMs + zoneMs) / tickMs) * tickMs - zoneMs; x(at) < widthPx - 28; at += tickMs) {
    const lines = Object.values(PLOTS).map(
      ({ top, bottom }) => markup`<line x1="${x(at)}" x2="${x(at)}" y1="${top}" y2="${bottom}"/>`,
    );
    const label =
      (at + zoneMs) % DAY_MS === 0
        ? new Date(at + zoneMs).toUTCString().slice(5, 11)
        : timeLabel(at, range).slice(11, tickMs < 60_000 ? 19 : 16);
    ticks.push(markup`${lines}<text x="${x(at)}" y="${HEIGHT_PX - 4}" text-anchor="middle">${label}</text>`);
  }
  return markup`<g class="axis">${ticks}</g>`;
}

function gridLine(y: number, label: string, widthPx: number): Markup {
  return markup`<line x1="${AXIS_PX}" x2="${widthPx - 2}" y1="${y}" y2="${y}"/><text x="${AXIS_PX - 6}" y="${y + 4}" text-anchor="end">${label}</text>`;
}

function latencyPlot(periods: readonly Period[], x: Scale, widthPx: number): Markup {
  const { top, bottom } = PLOTS.latency;
  const y = scaleLinear([0, latencyScaleEnd(periods)], [bottom, top])
    .nice(3)
    .clamp(true);
  const grid = y.ticks(3).map((ms) => gridLine(y(ms), `${ms} ms`, widthPx));
  return markup`<g class="axis">${grid}</g>${smoke(periods, x, y)}`;
}

/** The bars give the amount of the loss, so that it does not depend on color alone. The pale ones are the worst loss. */
function lossPlot(periods: readonly Period[], x: Scale, widthPx: number): Markup {
  const { top, bottom } = PLOTS.loss;
  const worst = Math.max(LOSS_SCALE_MIN, ...periods.map(({ peakLossRatio }) => peakLossRatio));
  const y = scaleLinear([0, worst], [bottom, top]).nice(2);
  const bars = (field: 'lossRatio' | 'peakLossRatio'): Markup[] =>
    periods.filter((it) => it[field] > 0).map((it) => column(it, x, Math.min(y(it[field]), bottom - 1), bottom));
  const grid = [gridLine(top, formatLoss(y.domain()[1]!), widthPx), gridLine(bottom, 'loss', widthPx)];
  return markup`<g class="axis">${grid}</g><path class="loss peak" d="${bars('peakLossRatio')}"/><path class="loss" d="${bars('lossRatio')}"/>`;
}
