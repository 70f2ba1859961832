/** Decides whether one contender serves the client of a history worse than another, and names the way in which it does. */
import type { Ms } from '../../src/core/input.js';
import { totalLength } from '../../src/simulation/downtime/downtime.js';
import { clip, lengthOf, uncovered, type Period } from '../../src/simulation/downtime/periods.js';
import type { Contender } from './contenders.js';
import type { History } from './history.js';
import { nodeAt, TRADE_OFFS, type Comparison, type TradeOffKind } from './trade-offs.js';

/** A failover's length depends on the phases of the heartbeats, the checks and the client's attempts by up to this much. */
export const SPREAD_MS: Ms = 2000;
/** A history is worse if it is so with most of these timings, because a race can go either way in both contenders. */
export const TIMING_SEEDS = [1, 2, 3];

/**
 * - `no-node-serves`: no node answers for the virtual IP, but one does with the reference.
 * - `moved-to-worse-node`: the package has moved to a node that serves worse than the reference's.
 * - `stayed-on-worse-node`: the package has not left its first node, and the reference's has gone to a better one.
 * - `same-node-serves-worse`: the package is on the same node in both.
 */
export type HarmKind = 'no-node-serves' | 'moved-to-worse-node' | 'stayed-on-worse-node' | 'same-node-serves-worse';

export type Verdict =
  | { is: 'no-worse' }
  | { is: 'trade-off'; kinds: TradeOffKind[] }
  | { is: 'worse'; kind: HarmKind; candidateMs: Ms; referenceMs: Ms };

/** Returns the parts of the periods that lie outside all others. */
function without(periods: readonly Period[], others: readonly Period[]): Period[] {
  return periods.flatMap((period) => uncovered(period, others));
}

/** Returns how much more downtime the candidate has, without the periods in which it may have more. */
function excessMs({ candidate, reference }: Comparison, excused: readonly Period[]): Ms {
  const allMs = totalLength(candidate.downtime) - totalLength(reference.downtime);
  const outsideMs =
    totalLength(without(candidate.downtime, excused)) - totalLength(without(reference.downtime, excused));
  return Math.min(allMs, outsideMs);
}

function excusedPeriods(comparison: Comparison, kind: TradeOffKind): Period[] {
  const { find, boundMs } = TRADE_OFFS[kind];
  return find(comparison).map(({ fromMs, toMs }) => ({ fromMs, toMs: Math.min(toMs, fromMs + boundMs) }));
}

function harmDuring({ candidate, reference }: Comparison, period: Period): HarmKind {
  if (totalLength(clip(candidate.held, period)) < lengthOf(period) / 2) return 'no-node-serves';
  const atMs = (period.fromMs + period.toMs) / 2;
  if (nodeAt(candidate, atMs) === nodeAt(reference, atMs)) return 'same-node-serves-worse';
  const hasMoved = candidate.stays.slice(1).some(({ fromMs }) => fromMs <= atMs);
  return hasMoved ? 'moved-to-worse-node' : 'stayed-on-worse-node';
}

/** Returns the kind of harm that accounts for most of the downtime that only the candidate has. */
function mainHarm(comparison: Comparison, excused: readonly Period[]): HarmKind {
  const sums = new Map<HarmKind, Ms>();
  for (const period of without(comparison.candidate.downtime, [...comparison.reference.downtime, ...excused])) {
    const kind = harmDuring(comparison, period);
    sums.set(kind, (sums.get(kind) ?? 0) + lengthOf(period));
  }
  return [...sums].sort(([, a], [, b]) => b - a)[0]![0];
}

export function judgePlays(comparison: Comparison): Verdict {
  if (excessMs(comparison, []) <= SPREAD_MS) return { is: 'no-worse' };
  const allKinds = Object.keys(TRADE_OFFS) as TradeOffKind[];
  const kinds = allKinds.filter((kind) => excusedPeriods(comparison, kind).length > 0);
  const excused = kinds.flatMap((kind) => excusedPeriods(comparison, kind));
  if (excessMs(comparison, excused) <= SPREAD_MS) return { is: 'trade-off', kinds };
  return {
    is: 'worse',
    kind: mainHarm(comparison, excused),
    candidateMs: Math.round(totalLength(comparison.candidate.downtime)),
    referenceMs: Math.round(totalLength(comparison.reference.downtime)),
  };
}

/** Further timings are played only to confirm that a history is worse. */
export async function judgeHistory(history: History, candidate: Contender, reference: Contender): Promise<Verdict> {
  const judgeWith = async (timingSeed: number): Promise<Verdict> => {
    const played = await candidate.play(history, timingSeed);
    // Not even a reference without any downtime could be better by more than the spread.
    if (totalLength(played.downtime) <= SPREAD_MS) return { is: 'no-worse' };
    return judgePlays({ history, candidate: played, reference: await reference.play(history, timingSeed) });
  };
  const [first, ...others] = TIMING_SEEDS;
  const verdict = await judgeWith(first!);
  if (verdict.is !== 'worse') return verdict;
  for (const timingSeed of others) if ((await judgeWith(timingSeed)).is === 'worse') return verdict;
  return { is: 'no-worse' };
}
