/** Decides whether one contender serves the clients of a group clearly worse than another. */

import type { Ms } from '../../../src/base/time.js';
import { totalLength } from '../../../src/simulation/downtime/downtime.js';
import { uncovered } from '../../../src/simulation/downtime/periods.js';
import type { GroupExperience, Outage } from './experience.js';
import { findExcuses, type GroupComparison, type GroupTradeOffKind } from './trade-offs.js';

/** The phase of a dependent's retries alone changes the sum of all outages by up to this much. */
const SPREAD_MS: Ms = 60_000;
/** One more restart of the database is the fair price of an attempt to end an outage. */
const SPARE_RESTARTS = 1;

export type GroupHarmKind = 'down-at-end' | 'longer-outage' | 'database-restarts';

export type GroupVerdict =
  | { is: 'no-worse' }
  | { is: 'trade-off'; kinds: GroupTradeOffKind[] }
  | { is: 'worse'; kind: GroupHarmKind };

function without(outages: readonly Outage[], excused: readonly Outage[]): Outage[] {
  return outages.flatMap((outage) => {
    const own = excused.filter((it) => it.package === outage.package);
    return uncovered(outage, own).map((period) => ({ ...outage, ...period }));
  });
}

/** An excused period counts for neither contender, so that the reference's outage in it cannot offset a harm elsewhere. */
function harmsBeyond(comparison: GroupComparison, kinds: readonly GroupTradeOffKind[]): GroupHarmKind[] {
  const { history, candidate, reference } = comparison;
  const excused = findExcuses(comparison, kinds);
  const outagesOf = ({ outages }: GroupExperience): Outage[] => without(outages, excused.outages);
  const endsDown = (it: GroupExperience): boolean => outagesOf(it).some(({ toMs }) => toMs === history.endMs);
  const lostMs = totalLength(outagesOf(candidate)) - totalLength(outagesOf(reference));
  const restarts = candidate.restarts.filter((atMs) => !excused.restarts.includes(atMs));
  const harms: GroupHarmKind[] = [];
  if (endsDown(candidate) && !endsDown(reference)) harms.push('down-at-end');
  if (lostMs > SPREAD_MS) harms.push('longer-outage');
  // Restarts are a fair price for a clearly shorter outage.
  if (restarts.length > reference.restarts.length + SPARE_RESTARTS && lostMs > -SPREAD_MS) {
    harms.push('database-restarts');
  }
  return harms;
}

/** A verdict names only those of the accepted trade-offs that it needs. */
export function judgeGroup(comparison: GroupComparison, accepted: readonly GroupTradeOffKind[]): GroupVerdict {
  const harms = harmsBeyond(comparison, []);
  if (harms.length === 0) return { is: 'no-worse' };
  const unexcused = (kinds: readonly GroupTradeOffKind[]): GroupHarmKind | undefined =>
    harmsBeyond(comparison, kinds).find((it) => harms.includes(it));
  const kind = unexcused(accepted);
  if (kind !== undefined) return { is: 'worse', kind };
  let kinds = [...accepted];
  for (const tradeOff of accepted.toReversed()) {
    const others = kinds.filter((other) => other !== tradeOff);
    if (unexcused(others) === undefined) kinds = others;
  }
  return { is: 'trade-off', kinds };
}
