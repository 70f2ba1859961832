/** Renders the chart of one path's round-trip time, jitter and loss. */
import { scaleLinear } from 'd3-scale';
import { HOUR_MS, mergePoints, type LinkHistoryPoint } from '../../../client/link-history.js';
import type { Ms } from '../../../core/input.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { formatLatency, formatLoss } from '../../../render/text/link-words.js';
import type { PathChartRequest } from '../protocol.js';

const AXIS_PX = 54;
const PLOTS = { latency: { top: 22, bottom: 102 }, loss: { top: 134, bottom: 194 } };
const HEIGHT_PX = 214;
const TICK_PX = 70;
const TICK_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60_000);
/** The scales end at no less than these values, so that noise does not look like an incident. */
const SCALE_MIN = { latencyMs: 0.5, lossRatio: 0.02 };

type Scale = (value: number) => number;

/** `points` are the path's samples, oldest first, and `until` is the present. */
export function pathChart(all: readonly LinkHistoryPoint[], until: number, request: PathChartRequest): Markup {
  const { spanMs, widthPx, zoneMs } = request;
  const points = all.filter(({ at }) => at > until - spanMs);
  if (points.length === 0)
    return markup`<p class="muted">There are no samples in this time range yet. batond takes one every minute.</p>`;
  const x = scaleLinear([until - spanMs, until], [AXIS_PX, widthPx - 2]).clamp(true);
  const whole = mergePoints(points, until);
  const latency =
    whole.roundTripMs === undefined
      ? ''
      : ` Average round trip ${formatLatency(whole.roundTripMs)}, with ${formatLatency(whole.jitterMs ?? 0)} jitter.`;
  const summary = `Average loss ${formatLoss(whole.lossRatio)}, and ${formatLoss(whole.peakLossRatio)} in the worst minute.${latency}`;
  return markup`<svg class="path-chart" width="${widthPx}" height="${HEIGHT_PX}" role="img" aria-label="${summary}">
${timeTicks(x, until, spanMs, widthPx, zoneMs)}${latencyPlot(points, x, widthPx)}${lossPlot(points, x, widthPx)}</svg><p class="legend">${summary}</p>`;
}

function timeTicks(x: Scale, until: number, spanMs: Ms, widthPx: number, zoneMs: Ms): Markup {
  const stepMs = TICK_STEPS_MS.find((ms) => ms >= (spanMs * TICK_PX) / (widthPx - AXIS_PX)) ?? 24 * HOUR_MS;
  const ticks: Markup[] = [];
  for (let at = Math.ceil((until - spanMs + zoneMs) / stepMs) * stepMs - zoneMs; x(at) < widthPx - 18; at += stepMs) {
    const lines = Object.values(PLOTS).map(
      ({ top, bottom }) => markup`<line x1="${x(at)}" x2="${x(at)}" y1="${top}" y2="${bottom}"/>`,
    );
    const clock = new Date(at + zoneMs).toISOString().slice(11, 16);
    ticks.push(markup`${lines}<text x="${x(at)}" y="${HEIGHT_PX - 4}" text-anchor="middle">${clock}</text>`);
  }
  return markup`<g class="axis">${ticks}</g>`;
}

/** Returns the vertical scale of a plot, and its title and grid. */
function frame(
  plot: keyof typeof PLOTS,
  title: string,
  max: number,
  format: (value: number) => string,
  widthPx: number,
): { y: Scale; grid: Markup } {
  const { top, bottom } = PLOTS[plot];
  const y = scaleLinear([0, max], [bottom, top]).nice(3);
  const end = y.domain()[1]!;
  const lines = [0, end / 2, end].map(
    (value) =>
      markup`<line x1="${AXIS_PX}" x2="${widthPx - 2}" y1="${y(value)}" y2="${y(value)}"/><text x="${AXIS_PX - 6}" y="${y(value) + 4}" text-anchor="end">${format(value)}</text>`,
  );
  return {
    y,
    grid: markup`<text class="group" x="${AXIS_PX}" y="${top - 8}">${title}</text><g class="axis">${lines}</g>`,
  };
}

/** Draws each sample as a step over its own period, so that a period without measurements stays empty. */
function latencyPlot(points: readonly LinkHistoryPoint[], x: Scale, widthPx: number): Markup {
  const timed = points.flatMap(({ at, spanMs, roundTripMs: ms, jitterMs = 0 }) =>
    ms === undefined
      ? []
      : [{ left: x(at - spanMs), right: x(at), ms, low: Math.max(0, ms - jitterMs), high: ms + jitterMs }],
  );
  const max = Math.max(SCALE_MIN.latencyMs, ...timed.map(({ high }) => high));
  const { y, grid } = frame('latency', 'Round-trip time ± jitter', max, (ms) => `${ms} ms`, widthPx);
  const band = timed.map(({ left, right, low, high }) => markup`M${left} ${y(low)}V${y(high)}H${right}V${y(low)}Z`);
  const line = timed.map(({ left, right, ms }, i) => {
    const continues = i > 0 && left - timed[i - 1]!.right < 1;
    return continues ? markup`V${y(ms)}H${right}` : markup`M${left} ${y(ms)}H${right}`;
  });
  return markup`${grid}<path class="jitter" d="${band}"/><path class="latency" d="${line}"/>`;
}

function lossPlot(points: readonly LinkHistoryPoint[], x: Scale, widthPx: number): Markup {
  const max = Math.max(SCALE_MIN.lossRatio, ...points.map(({ peakLossRatio }) => peakLossRatio));
  const { y, grid } = frame('loss', 'Loss', max, formatLoss, widthPx);
  const bars = points
    .filter(({ peakLossRatio }) => peakLossRatio > 0)
    .map(({ at, spanMs, peakLossRatio }) => {
      // A bar is at least one pixel wide and high, so that one bad minute is visible in a whole day.
      const [left, top] = [Math.min(x(at - spanMs), x(at) - 1), Math.min(y(peakLossRatio), y(0) - 1)];
      return markup`M${left} ${y(0)}V${top}H${x(at)}V${y(0)}Z`;
    });
  const measured = points.map(({ at, spanMs }) => markup`M${x(at - spanMs)} ${y(0)}H${x(at)}`);
  return markup`${grid}<path class="sampled" d="${measured}"/><path class="loss" d="${bars}"/>`;
}
