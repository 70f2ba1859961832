/**
 * Draws the history of a path in the manner of SmokePing. The gray "smoke" is the spread of the round-trip time, and the
 * line through it is the median, whose color shows the loss. A period with loss also has a shaded background.
 */

import type { Ms } from '../../../base/time.js';
import type { LatencySpread, LinkHistoryPoint } from '../../../client/link-history.js';
import { markup, type Markup } from '../../../render/html/markup.js';

export type Scale = (value: number) => number;

/** A point of the history, with the time at which its column in the chart begins. */
export interface Period extends LinkHistoryPoint {
  from: number;
}

const DEAD_ABOVE = 0.999;

/** The colors of loss. Each applies to the loss ratios up to `max`. */
export const LOSS_COLORS = [
  { name: 'loss-none', max: 0, label: '0' },
  { name: 'loss-low', max: 0.01, label: '≤ 1%' },
  { name: 'loss-medium', max: 0.1, label: '≤ 10%' },
  { name: 'loss-high', max: DEAD_ABOVE, label: '> 10%' },
  { name: 'loss-total', max: 1, label: 'dead' },
] as const;

/** The scale ends at no less than this time, so that noise does not look like an incident. */
const LATENCY_SCALE_MIN_MS = 0.5;

/** Joins the points that follow each other. A time in which nothing was measured stays empty. */
export function periodsOf(points: readonly LinkHistoryPoint[], stepMs: Ms): Period[] {
  return points.map((point, i) => {
    const previous = points[i - 1]?.at ?? -Infinity;
    const follows = point.at - previous < point.spanMs + 1.5 * stepMs;
    return { ...point, from: follows ? previous : point.at - Math.max(point.spanMs, i === 0 ? 0 : stepMs) };
  });
}

/** A point that version 0.4.0 has stored has only the average and the jitter. */
export function spreadOf({ spreadMs, roundTripMs: mean, jitterMs = 0 }: LinkHistoryPoint): LatencySpread | undefined {
  if (spreadMs !== undefined || mean === undefined) return spreadMs;
  return [Math.max(0, mean - jitterMs), mean, mean, mean, mean + jitterMs];
}

/** Returns the end of the vertical scale. It cuts off rare peaks, which would flatten everything else. */
export function latencyScaleEnd(periods: readonly Period[]): Ms {
  const spreads = periods.map(spreadOf).filter((spread) => spread !== undefined);
  const highest = (index: number): Ms => Math.max(0, ...spreads.map((spread) => spread[index]!));
  return Math.max(LATENCY_SCALE_MIN_MS, 1.25 * highest(2), Math.min(highest(4), 2 * highest(3)));
}

/** Returns the outline of a period's column. It is at least one pixel wide, so that a bad minute shows in a month. */
export function column({ from, at }: Period, x: Scale, top: number, bottom: number): Markup {
  return markup`M${Math.min(x(from), x(at) - 1)} ${bottom}V${top}H${x(at)}V${bottom}Z`;
}

/** `y` must be clamped to the plot. */
export function smoke(periods: readonly Period[], x: Scale, y: Scale): Markup {
  const timed = periods.filter((period) => spreadOf(period) !== undefined);
  const level = (period: Period, index: number): number => y(spreadOf(period)![index]!);
  const band = (low: number, high: number): Markup[] =>
    timed.map((period) => column(period, x, level(period, high), level(period, low)));
  const colors = LOSS_COLORS.flatMap((color) => {
    const own = periods.filter(({ lossRatio }) => LOSS_COLORS.find(({ max }) => lossRatio <= max) === color);
    const median = own
      .filter((period) => spreadOf(period) !== undefined)
      .map((period) => markup`M${x(period.from)} ${level(period, 2)}H${x(period.at)}`);
    return median.length === 0 ? [] : markup`<path class="median ${color.name}" d="${median}"/>`;
  });
  const shades = (['lossy', 'dead'] as const).flatMap((state) => {
    const own = periods.filter(({ lossRatio }) => lossRatio > 0 && lossRatio > DEAD_ABOVE === (state === 'dead'));
    const columns = own.map((period) => column(period, x, y(Infinity), y(0)));
    return own.length === 0 ? [] : markup`<path class="shade ${state}" d="${columns}"/>`;
  });
  return markup`${shades}<path class="smoke" d="${band(0, 4)}"/><path class="smoke dense" d="${band(1, 3)}"/>${colors}`;
}
