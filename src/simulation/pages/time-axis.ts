/** The axis of the chart: a scale, its ticks, and rows for the flags of blows, so that none covers another. */
import { scaleLinear } from 'd3-scale';
import type { Ms } from '../../input.js';
import { moment } from './span.js';

export interface TimeAxis {
  fromMs: Ms;
  toMs: Ms;
  widthPx: number;
  /** Times beyond the ends are put on the ends. */
  x: (at: Ms) => number;
  ticks: { x: number; text: string }[];
  /** A time in words, for tooltips. */
  moment: (at: Ms) => string;
}

/** A tick each so many pixels. */
const TICK_PX = 90;

export function timeAxis(fromMs: Ms, toMs: Ms, widthPx: number): TimeAxis {
  const end = toMs > fromMs ? toMs : fromMs + 1;
  const scale = scaleLinear().domain([fromMs, end]).range([0, widthPx]).clamp(true);
  const seconds = scaleLinear().domain([fromMs / 1000, end / 1000]);
  const count = Math.max(2, Math.round(widthPx / TICK_PX));
  const format = seconds.tickFormat(count);
  const ticks = seconds.ticks(count).map((at) => ({ x: scale(at * 1000), text: `${format(at)} s` }));
  return { fromMs, toMs: end, widthPx, x: scale, ticks, moment };
}

const CLOCK_STEPS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800].map((seconds) => seconds * 1000);

/** With times of day. `shiftMs` added to a time gives milliseconds since 1970 on the reader's clock. */
export function clockAxis(fromMs: Ms, toMs: Ms, widthPx: number, shiftMs: Ms): TimeAxis {
  const axis = timeAxis(fromMs, toMs, widthPx);
  const clock = (at: Ms): string => new Date(Math.round(at + shiftMs)).toISOString().slice(11, 23);
  const stepMs = CLOCK_STEPS_MS.find((ms) => ms >= ((toMs - fromMs) * TICK_PX) / widthPx) ?? CLOCK_STEPS_MS.at(-1)!;
  const ticks: TimeAxis['ticks'] = [];
  for (let at = Math.ceil((fromMs + shiftMs) / stepMs) * stepMs - shiftMs; at <= toMs; at += stepMs)
    ticks.push({ x: axis.x(at), text: clock(at).slice(0, stepMs < 60_000 ? 8 : 5) });
  // The words of a tick at the very edge would be cut off.
  return { ...axis, ticks: ticks.filter(({ x }) => x > TICK_PX / 3 && x < widthPx - TICK_PX / 3), moment: clock };
}

/** Row of each flag, the lowest one free: `xs` ascend, flags of one row are at least `apartPx` apart. */
export function flagRows(xs: readonly number[], apartPx: number): number[] {
  const ends: number[] = [];
  return xs.map((x) => {
    const free = ends.findIndex((end) => x - end >= apartPx);
    const row = free < 0 ? ends.length : free;
    ends[row] = x;
    return row;
  });
}
