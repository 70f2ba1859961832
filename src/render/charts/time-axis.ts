/** Builds the chart's time axis: its scale, its ticks, and rows for the step flags so that they do not overlap. */

import { scaleLinear } from 'd3-scale';
import type { Ms } from '../../base/time.js';
import { formatScenarioTime } from './format-time.js';

export interface TimeAxis {
  fromMs: Ms;
  toMs: Ms;
  widthPx: number;
  /** Converts a time to a pixel position. Times outside the range are clamped to its ends. */
  x: (at: Ms) => number;
  ticks: { x: number; text: string }[];
  /** Formats a time for tooltips. */
  moment: (at: Ms) => string;
}

/** The approximate distance between ticks, in pixels. */
const TICK_PX = 90;

export function timeAxis(fromMs: Ms, toMs: Ms, widthPx: number): TimeAxis {
  const end = toMs > fromMs ? toMs : fromMs + 1;
  const scale = scaleLinear().domain([fromMs, end]).range([0, widthPx]).clamp(true);
  const seconds = scaleLinear().domain([fromMs / 1000, end / 1000]);
  const count = Math.max(2, Math.round(widthPx / TICK_PX));
  const format = seconds.tickFormat(count);
  const ticks = seconds.ticks(count).map((at) => ({ x: scale(at * 1000), text: `${format(at)} s` }));
  return { fromMs, toMs: end, widthPx, x: scale, ticks, moment: formatScenarioTime };
}

const CLOCK_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800].map((seconds) => seconds * 1000);

/**
 * Builds an axis that shows the time of day. Adding `shiftMs` to a time gives milliseconds since 1970 on the reader's
 * clock.
 */
export function timeOfDayAxis(fromMs: Ms, toMs: Ms, widthPx: number, shiftMs: Ms): TimeAxis {
  const axis = timeAxis(fromMs, toMs, widthPx);
  const clock = (at: Ms): string => new Date(Math.round(at + shiftMs)).toISOString().slice(11, 23);
  const stepMs = CLOCK_STEPS_MS.find((ms) => ms >= ((toMs - fromMs) * TICK_PX) / widthPx) ?? CLOCK_STEPS_MS.at(-1)!;
  const ticks: TimeAxis['ticks'] = [];
  for (let at = Math.ceil((fromMs + shiftMs) / stepMs) * stepMs - shiftMs; at <= toMs; at += stepMs) {
    ticks.push({ x: axis.x(at), text: clock(at).slice(0, stepMs < 60_000 ? 8 : 5) });
  }
  // Drop the ticks at the very edges, whose labels would be cut off.
  return { ...axis, ticks: ticks.filter(({ x }) => x > TICK_PX / 3 && x < widthPx - TICK_PX / 3), moment: clock };
}

/**
 * Assigns each flag the lowest free row. `xs` must be ascending, and flags in the same row end up at least `apartPx`
 * apart.
 */
export function assignNonOverlappingMarkerRows(xs: readonly number[], apartPx: number): number[] {
  const ends: number[] = [];
  return xs.map((x) => {
    const free = ends.findIndex((end) => x - end >= apartPx);
    const row = free < 0 ? ends.length : free;
    ends[row] = x;
    return row;
  });
}
