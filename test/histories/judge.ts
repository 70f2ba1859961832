/** Decides whether one contender serves the clients of a history worse than another, and names the way in which it does. */

import type { Ms } from '../../src/base/time.js';
import { totalLength } from '../../src/simulation/downtime/downtime.js';
import { clip, lengthOf, uncovered, type Period } from '../../src/simulation/downtime/periods.js';
import type { Contender } from './contenders.js';
import { END_MS, type History } from './history.js';
import type { ClientExperience, Play } from './play.js';
import { nodeAt, TRADE_OFFS, tradeOffsAgainst, type Comparison, type TradeOffKind } from './trade-offs.js';

/** A failover's length depends on the phases of the heartbeats, the checks and the client's attempts by up to this much. */
export const SPREAD_MS: Ms = 2000;
/** A reset connection or a restart of the programs counts as this much downtime, so that a single needless move is worse. */
const DISRUPTION_MS: Ms = 3000;
/** A history is worse if it is so with most of these timings, because a race can go either way in both contenders. */
export const TIMING_SEEDS = [1, 2, 3];

/**
 * - `no-node-serves`: no node answers for the virtual IP, but one does with the reference.
 * - `moved-to-worse-node`: the package has moved to a node that serves worse than the reference's.
 * - `stayed-on-worse-node`: the package has not left its first node, and the reference's has gone to a better one.
 * - `same-node-serves-worse`: the package is on the same node in both.
 * - `needless-disruption`: the downtime is no worse, but more connections are reset or the programs restart more often.
 */
export type HarmKind =
  | 'needless-disruption'
  | 'no-node-serves'
  | 'moved-to-worse-node'
  | 'stayed-on-worse-node'
  | 'same-node-serves-worse';

export type Verdict =
  | { is: 'no-worse' }
  | { is: 'trade-off'; kinds: TradeOffKind[] }
  | { is: 'worse'; kind: HarmKind; candidateMs: Ms; referenceMs: Ms; endsDown: boolean };

/** Returns the parts of the periods that lie outside all others. */
function without(periods: readonly Period[], others: readonly Period[]): Period[] {
  return periods.flatMap((period) => uncovered(period, others));
}

const covers = (periods: readonly Period[], atMs: Ms): boolean =>
  periods.some(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs);

const average = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

/** A measure of what the average client has suffered outside the excused periods. */
type Cost = (play: Play, excused: readonly Period[]) => Ms;

const downtimeMs: Cost = ({ clients }, excused) =>
  average(clients.map(({ downtime }) => totalLength(without(downtime, excused))));

const wholeCostMs: Cost = (play, excused) => {
  const count = (times: readonly Ms[]): number => times.filter((atMs) => !covers(excused, atMs)).length;
  const disruptions = average(play.clients.map(({ resets }) => count(resets))) + count(play.restarts);
  return downtimeMs(play, excused) + DISRUPTION_MS * disruptions;
};

/** Returns whether the candidate costs more than the reference, both in all and outside the periods in which it may. */
function costsMore({ candidate, reference }: Comparison, cost: Cost, excused: readonly Period[]): boolean {
  return [[], excused].every((periods) => cost(candidate, periods) - cost(reference, periods) > SPREAD_MS);
}

const isDownAtEnd = ({ downtime }: ClientExperience): boolean => covers(downtime, END_MS);
/** A link that flaps or loses frames can pass the last attempt by chance. */
const isServedAtEnd = ({ downtime }: ClientExperience): boolean =>
  downtime.every(({ toMs }) => toMs <= END_MS - SPREAD_MS);

/** An outage that has not ended may last for good, so no earlier gain makes up for it. */
function endsDown({ candidate, reference }: Comparison, excused: readonly Period[]): boolean {
  const unserved = reference.clients.filter((client) => !isServedAtEnd(client));
  return !covers(excused, END_MS) && candidate.clients.filter(isDownAtEnd).length > unserved.length;
}

/** Fewer disruptions do not make up for downtime, because a package that stays down has none. */
function hasWorseDowntime(comparison: Comparison, excused: readonly Period[]): boolean {
  return endsDown(comparison, excused) || costsMore(comparison, downtimeMs, excused);
}

/** Disruptions are a fair price for clearly less downtime. */
function isWorse(comparison: Comparison, excused: readonly Period[]): boolean {
  if (hasWorseDowntime(comparison, excused)) return true;
  const gainedMs = downtimeMs(comparison.reference, []) - downtimeMs(comparison.candidate, []);
  return gainedMs <= SPREAD_MS && costsMore(comparison, wholeCostMs, excused);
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
  if (!hasWorseDowntime(comparison, excused)) return 'needless-disruption';
  const { candidate, reference } = comparison;
  const extra = candidate.clients.flatMap(({ downtime }, i) =>
    without(downtime, [...reference.clients[i]!.downtime, ...excused]),
  );
  const sums = new Map<HarmKind, Ms>();
  for (const period of extra) {
    const kind = harmDuring(comparison, period);
    sums.set(kind, (sums.get(kind) ?? 0) + lengthOf(period));
  }
  return [...sums].sort(([, a], [, b]) => b - a)[0]![0];
}

/** Judges one package. A verdict names only those of the accepted trade-offs that it needs. */
export function judgePlays(comparison: Comparison, accepted: readonly TradeOffKind[]): Verdict {
  if (!isWorse(comparison, [])) return { is: 'no-worse' };
  const excusedBy = (kinds: readonly TradeOffKind[]): Period[] =>
    kinds.flatMap((kind) => excusedPeriods(comparison, kind));
  let kinds = [...accepted];
  const excused = excusedBy(kinds);
  if (isWorse(comparison, excused)) {
    return {
      is: 'worse',
      kind: mainHarm(comparison, excused),
      candidateMs: Math.round(downtimeMs(comparison.candidate, [])),
      referenceMs: Math.round(downtimeMs(comparison.reference, [])),
      endsDown: endsDown(comparison, excused),
    };
  }
  for (const kind of kinds.toReversed()) {
    const others = kinds.filter((other) => other !== kind);
    if (!isWorse(comparison, excusedBy(others))) kinds = others;
  }
  return { is: 'trade-off', kinds };
}

/** A history is as bad as its worst package. */
function worstOf(verdicts: readonly Verdict[]): Verdict {
  const worse = verdicts.find(({ is }) => is === 'worse');
  if (worse !== undefined) return worse;
  const kinds = new Set(verdicts.flatMap((verdict) => (verdict.is === 'trade-off' ? verdict.kinds : [])));
  return kinds.size > 0 ? { is: 'trade-off', kinds: [...kinds] } : { is: 'no-worse' };
}

/** Not even a faultless reference could be better than such a play by more than the spread. */
const isNearlyFaultless = (play: Play): boolean =>
  wholeCostMs(play, []) <= SPREAD_MS && !play.clients.some(isDownAtEnd);

export type SitePlayer = Pick<Contender, 'name' | 'play'>;

/** Further timings are played only to confirm that a history is worse. */
export async function judgeHistory(history: History, candidate: SitePlayer, reference: SitePlayer): Promise<Verdict> {
  const accepted = tradeOffsAgainst(reference.name);
  const judgeWith = async (timingSeed: number): Promise<Verdict> => {
    const played = await candidate.play(history, timingSeed);
    if (played.every(isNearlyFaultless)) return { is: 'no-worse' };
    const expected = await reference.play(history, timingSeed);
    return worstOf(
      played.map((play, i) => judgePlays({ history, candidate: play, reference: expected[i]! }, accepted)),
    );
  };
  const [first, ...others] = TIMING_SEEDS;
  const verdict = await judgeWith(first!);
  if (verdict.is !== 'worse') return verdict;
  for (const timingSeed of others) if ((await judgeWith(timingSeed)).is === 'worse') return verdict;
  return { is: 'no-worse' };
}
