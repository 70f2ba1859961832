/** Computes with sets of periods. A period includes its start, but not its end. */

import type { Ms } from '../../base/time.js';

export interface Period {
  fromMs: Ms;
  toMs: Ms;
}

export function lengthOf({ fromMs, toMs }: Period): Ms {
  return toMs - fromMs;
}

/** Returns the parts of the periods that lie within `bounds`. They keep their other fields. */
export function clip<T extends Period>(periods: readonly T[], bounds: Period): T[] {
  return periods
    .map((it) => ({ ...it, fromMs: Math.max(it.fromMs, bounds.fromMs), toMs: Math.min(it.toMs, bounds.toMs) }))
    .filter(({ fromMs, toMs }) => fromMs <= toMs && toMs > bounds.fromMs && fromMs < bounds.toMs);
}

/** Returns the union in chronological order. Periods that are at most `bridgeMs` apart become one. */
export function unite(periods: readonly Period[], bridgeMs: Ms = 0): Period[] {
  const united: Period[] = [];
  for (const { fromMs, toMs } of [...periods].sort((a, b) => a.fromMs - b.fromMs)) {
    const last = united.at(-1);
    if (last && fromMs <= last.toMs + bridgeMs) last.toMs = Math.max(last.toMs, toMs);
    else united.push({ fromMs, toMs });
  }
  return united;
}

/** Returns the parts of `whole` that none of the periods covers. */
export function uncovered(whole: Period, periods: readonly Period[]): Period[] {
  const gaps: Period[] = [];
  let { fromMs } = whole;
  for (const covered of unite(clip(periods, whole))) {
    if (covered.fromMs > fromMs) gaps.push({ fromMs, toMs: covered.fromMs });
    fromMs = covered.toMs;
  }
  return fromMs < whole.toMs ? [...gaps, { fromMs, toMs: whole.toMs }] : gaps;
}

/** Returns the periods in which `holds` is true of the intervals that are in progress. */
export function periodsWhere<T extends Period>(intervals: readonly T[], holds: (active: T[]) => boolean): Period[] {
  const edges = [...new Set([-Infinity, ...intervals.flatMap(({ fromMs, toMs }) => [fromMs, toMs]), Infinity])];
  edges.sort((a, b) => a - b);
  const steps = edges.slice(1).map((toMs, i) => ({ fromMs: edges[i]!, toMs }));
  return unite(steps.filter(({ fromMs: at }) => holds(intervals.filter((it) => it.fromMs <= at && at < it.toMs))));
}
