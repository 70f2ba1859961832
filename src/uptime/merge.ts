/** Combines what several nodes recorded about a package into one history, by rules that give each node the same result. */

import type { Ms } from '../base/time.js';
import type { PackageAvailabilityInterval } from './intervals.js';

/** The history of a package as one node saw it. */
export interface NodeView {
  node: string;
  intervals: readonly PackageAvailabilityInterval[];
}

/** An interval of one node's view, with its neighbors. */
export interface Observation extends PackageAvailabilityInterval {
  observer: string;
  before: PackageAvailabilityInterval | undefined;
  after: PackageAvailabilityInterval | undefined;
}

export interface MergedInterval extends Omit<PackageAvailabilityInterval, 'marks'> {
  /** The observations behind this interval, the earliest first. There is always at least one. */
  sources: Observation[];
}

/**
 * Returns contiguous intervals. The first view is this node's own, and must cover the whole time. The package is down
 * while any node saw it down, unless another node knew better.
 */
export function mergeViews(views: readonly NodeView[]): MergedInterval[] {
  const pending = [...views, ...blackouts(views)].map(({ node: observer, intervals }) =>
    intervals
      .map((it, i): Observation => ({ ...it, observer, before: intervals[i - 1], after: intervals[i + 1] }))
      .reverse(),
  );
  const merged: MergedInterval[] = [];
  const refuted = new Map<Observation, Observation>();
  const end = views[0]!.intervals.at(-1)!.to;
  for (let from: Ms = views[0]!.intervals[0]!.from; from < end;) {
    for (const stack of pending) while ((stack.at(-1)?.to ?? Infinity) <= from) stack.pop();
    const next = pending.flatMap((stack) => stack.at(-1) ?? []);
    const to = Math.min(...next.map((it) => (it.from > from ? it.from : it.to)));
    const sources = decide(
      next.filter((it) => it.from <= from),
      refuted,
    );
    const { kind } = sources[0]!;
    const last = merged.at(-1);
    if (last?.kind === kind && (kind === 'out' || last.sources[0] === sources[0])) {
      Object.assign(last, { to, sources: [...new Set([...last.sources, ...sources])] });
    } else {
      merged.push({ kind, from, to, sources });
    }
    from = to;
  }
  return merged;
}

/** Returns a view for each period in which every node of the package has shown that it was off, which no node could observe. */
function blackouts(views: readonly NodeView[]): NodeView[] {
  const periods = views.flatMap(({ node, intervals }) =>
    intervals.flatMap(({ marks, to }, i) => {
      const mark = marks.find(({ cause }) => cause === 'host-off');
      const wasUnwatched =
        intervals[i - 1]?.kind === 'halted' ||
        marks.some(({ cause }) => cause === 'kept' || cause === 'address-in-use');
      return mark === undefined || wasUnwatched ? [] : { node, mark, to };
    }),
  );
  return periods.flatMap(({ mark }) => {
    const from = mark.at;
    const ends = mark.nodes?.map(
      (node) => periods.find((it) => it.node === node && it.mark.at <= from && it.to > from)?.to ?? from,
    );
    const to = Math.min(...(ends ?? [from]));
    const marks = [{ at: from, phase: 'down' as const, cause: mark.cause, text: 'all its nodes were off' }];
    return to > from ? { node: '', intervals: [{ kind: 'out' as const, from, to, marks }] } : [];
  });
}

/**
 * Returns the observations that count, out of several simultaneous ones. The nodes' records end at different times, so a
 * refuted outage stays refuted for as long as any node sees the package served. `refuted` maps it to its refutation.
 */
function decide(observed: readonly Observation[], refuted: Map<Observation, Observation>): Observation[] {
  for (const it of observed) {
    const refuter = it.kind === 'out' && observed.find((other) => refutes(other, it));
    if (refuter) refuted.set(it, refuter);
  }
  const current = [...observed, ...observed.flatMap((it) => continuedService(it, refuted.get(it)))];
  const isServed = current.some(({ kind }) => kind === 'served');
  const outages = current.filter((it) => it.kind === 'out' && !(isServed && refuted.has(it)));
  if (outages.length > 0) return outages;
  return [current.find(({ kind }) => kind === 'served' || kind === 'halted') ?? current[0]!];
}

/** The record of a node that has resumed the service can end before its next heartbeat tells the observer of the outage. */
function continuedService(outage: Observation, refuter: Observation | undefined): Observation[] {
  const hasRecordEnded = refuter?.after?.kind === 'unknown' && refuter.after.to > outage.to;
  return hasRecordEnded && isServedBy(outage.after, refuter.observer) ? [refuter] : [];
}

function refutes(other: Observation, outage: Observation): boolean {
  if (other.kind !== 'served') return false;
  // The node that resumes the service knows best when the outage ended.
  if (other.from > outage.from) return isServedBy(other, other.observer);
  // A node that had no part in the outage, and is alone in seeing it, has only lost contact with the active node.
  const { before, after, observer } = outage;
  const isFirstHand = isServedBy(before, observer) || (before?.kind === 'served' && isServedBy(after, observer));
  // A move that is called off begins a new interval, although the node has served without a gap.
  const servedUntil = [other, other.after].every((it) => isServedBy(it, other.observer)) ? other.after!.to : other.to;
  return !isFirstHand && servedUntil >= outage.to;
}

function isServedBy(interval: PackageAvailabilityInterval | undefined, node: string): boolean {
  return interval?.kind === 'served' && interval.marks[0]!.node === node;
}
