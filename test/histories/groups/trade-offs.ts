/** Lists the prices of the rule for groups. Each is recognized from the history and from the times at which the programs ran. */

import type { Ms } from '../../../src/base/time.js';
import { clip, type Period } from '../../../src/simulation/downtime/periods.js';
import type { TradeOff } from '../trade-offs.js';
import { hopelessPeriods, servedPeriods, type GroupExperience, type Outage } from './experience.js';
import {
  applicationsOf,
  faultsOf,
  isDuring,
  packagesOf,
  type GroupHistory,
  type ProgramFault,
  type Run,
} from './history.js';

export interface GroupComparison {
  history: GroupHistory;
  candidate: GroupExperience;
  reference: GroupExperience;
}

/** A trade-off excuses outages of single packages, or single restarts of the database. Each function states its own bound. */
interface GroupTradeOff extends Pick<TradeOff, 'reason' | 'introducedIn'> {
  outages?: (comparison: GroupComparison) => Outage[];
  restarts?: (comparison: GroupComparison) => Ms[];
}

/** A node on which a program has failed is banned for the default `movesWindow`. */
const BAN_MS: Ms = 600_000;
const LONG_WARM_UP_MS: Ms = 30_000;

function databaseAt({ runs }: GroupExperience, atMs: Ms): Run | undefined {
  return runs.findLast((it) => it.package === 'db' && it.fromMs <= atMs);
}

/** Returns an outage for each of the named packages and each period that `find` returns for one of its faults. */
function outagesForFaults(
  history: GroupHistory,
  names: readonly string[],
  find: (fault: ProgramFault, name: string) => Period[],
): Outage[] {
  return names.flatMap((name) =>
    faultsOf(history, name)
      .flatMap((fault) => find(fault, name))
      .map(({ fromMs, toMs }) => ({ fromMs, toMs, package: name })),
  );
}

/** Returns the first `startTimeout` of each fault on the group's node, for the faulty package and all that need it. */
function waitsOnFaultyNodes({ history, candidate }: GroupComparison): Outage[] {
  return outagesForFaults(history, packagesOf(history.shape), ({ node, fromMs }) =>
    databaseAt(candidate, fromMs)?.node === node ? [{ fromMs, toMs: fromMs + history.startTimeoutMs }] : [],
  );
}

/** Returns the last `startTimeout` of an outage in which the operator has run a halted application on a node where its start hangs. */
function waitsAfterHungStarts({ history, candidate }: GroupComparison): Outage[] {
  return outagesForFaults(history, applicationsOf(history.shape), (fault, name) => {
    const halt = history.events
      .filter((it) => it.is === 'halt')
      .find((it) => it.package === name && isDuring(fault, it.toMs));
    if (fault.is !== 'hangs' || halt === undefined || databaseAt(candidate, halt.toMs)?.node !== fault.node) return [];
    return candidate.outages
      .filter((it) => it.package === name && isDuring(it, halt.toMs + history.startTimeoutMs))
      .map(({ toMs }) => ({ fromMs: toMs - history.startTimeoutMs, toMs }));
  });
}

/** Returns the restarts that moved the database. A restart on the same node is never a price. */
function databaseMoves({ runs, restarts }: GroupExperience): Ms[] {
  const database = runs.filter((it) => it.package === 'db');
  return restarts.filter((atMs) => {
    const index = database.findIndex(({ toMs }) => toMs === atMs);
    return database[index]!.node !== database[index + 1]?.node;
  });
}

/** Returns the moves while the only application fails everywhere, but no more than one to each other node in ten minutes. */
function hopelessMoves({ history, candidate }: GroupComparison): Ms[] {
  const [application, ...others] = applicationsOf(history.shape);
  if (others.length > 0) return [];
  const hopeless = hopelessPeriods(history, application!);
  const moves = databaseMoves(candidate).filter((atMs) => hopeless.some((it) => isDuring(it, atMs)));
  return moves.filter((atMs, i) => atMs - (moves[i - (history.nodes.length - 1)] ?? -Infinity) >= BAN_MS);
}

/** Returns the first move during a long warm-up. No later one counts, because a group must not bounce. */
function moveDuringWarmUp({ history, candidate }: GroupComparison): Ms[] {
  const lastsMs = history.events.find((it) => it.is === 'warm-up')?.lastsMs ?? 0;
  if (lastsMs < LONG_WARM_UP_MS) return [];
  const isWarmingUp = (atMs: Ms): boolean => atMs - databaseAt(candidate, atMs)!.fromMs <= lastsMs + LONG_WARM_UP_MS;
  return databaseMoves(candidate).filter(isWarmingUp).slice(0, 1);
}

/** Returns the part of each fault in which another application is served on the faulty node. */
function failuresBesideWorkingApplications({ history, candidate }: GroupComparison): Outage[] {
  return outagesForFaults(history, applicationsOf(history.shape), (fault, name) => {
    const runsThere = candidate.runs.filter(({ node }) => node === fault.node);
    const others = applicationsOf(history.shape).filter((it) => it !== name);
    const served = others.flatMap((it) => servedPeriods(history, runsThere, it));
    return clip(served, fault);
  });
}

/** Returns the time for which the two dependencies run on different nodes, after the operator has moved only one. */
function separations({ history, candidate }: GroupComparison): Outage[] {
  const move = history.events.filter((it) => it.is === 'move').find(({ packages }) => packages.length === 1);
  if (history.shape !== 'two-dependencies' || move === undefined) return [];
  const runsOf = (name: string): Run[] => candidate.runs.filter((it) => it.package === name);
  const apart = runsOf('db').flatMap((database) =>
    clip(runsOf('fs'), database).filter(({ node }) => node !== database.node),
  );
  return clip(apart, { fromMs: move.atMs, toMs: Infinity }).map((it) => ({ ...it, package: 'app' }));
}

/** Returns the last run of the database that ended on the node during the fault, or before a start could show the repair. */
function departureFor(fault: ProgramFault, { history, candidate }: GroupComparison): Run | undefined {
  const seemsFaulty = { fromMs: fault.fromMs, toMs: fault.toMs + history.startTimeoutMs };
  return candidate.runs.findLast(
    (it) => it.package === 'db' && it.node === fault.node && isDuring(seemsFaulty, it.toMs),
  );
}

/** Returns two `startTimeout`s after the repair of a node, if the group has left that node within one of the repair. */
function movesAroundRepairs(comparison: GroupComparison): Outage[] {
  const { history, candidate } = comparison;
  return outagesForFaults(history, applicationsOf(history.shape), (fault) => {
    const left = departureFor(fault, comparison);
    if (left === undefined || !databaseMoves(candidate).includes(left.toMs)) return [];
    if (fault.toMs - left.toMs > history.startTimeoutMs) return [];
    return [{ fromMs: fault.toMs, toMs: fault.toMs + 2 * history.startTimeoutMs }];
  });
}

/** Returns the time from the repair of a node that the group had left until its ban ends, while the group's new node fails. */
function waitsForBans(comparison: GroupComparison): Outage[] {
  const { history } = comparison;
  return outagesForFaults(history, applicationsOf(history.shape), (repaired, name) => {
    const left = departureFor(repaired, comparison);
    if (left === undefined) return [];
    const elsewhere = faultsOf(history, name).filter(({ node }) => node !== repaired.node);
    return clip(elsewhere, { fromMs: repaired.toMs, toMs: left.toMs + BAN_MS });
  });
}

export const GROUP_TRADE_OFFS = {
  'failures-awaited': {
    reason: 'A dependent that fails may be warming up, so its group stays for up to a startTimeout.',
    introducedIn: '0.12.0',
    outages: waitsOnFaultyNodes,
  },
  'hung-start-awaited': {
    reason: 'That wait begins with a failure, and a start that hangs fails only after its own startTimeout.',
    introducedIn: '0.12.0',
    outages: waitsAfterHungStarts,
  },
  'fails-everywhere': {
    reason: 'Only a move shows whether another node has been repaired, so the database moves whenever a ban ends.',
    introducedIn: '0.12.0',
    restarts: hopelessMoves,
  },
  'long-warm-up': {
    reason: 'Starts that keep failing for half a minute look the same in a warm-up as on a broken node.',
    introducedIn: '0.12.0',
    restarts: moveDuringWarmUp,
  },
  'working-application-kept': {
    reason: 'A move for one failed application would interrupt the clients of another that works.',
    introducedIn: '0.12.0',
    outages: failuresBesideWorkingApplications,
  },
  'dependencies-separated': {
    reason: "An operator's choice of node for a dependency holds, even if the application then has no node.",
    introducedIn: '0.12.0',
    outages: separations,
  },
  'ban-awaited': {
    reason: 'Nothing shows that a node has been repaired, so the group returns only when its ban ends.',
    introducedIn: '0.12.0',
    outages: waitsForBans,
  },
  'repair-unforeseen': {
    reason: 'A group can leave a node just as it is repaired, and its application then has to start on the new node.',
    introducedIn: '0.12.0',
    outages: movesAroundRepairs,
  },
} satisfies Record<string, GroupTradeOff>;

export type GroupTradeOffKind = keyof typeof GROUP_TRADE_OFFS;

/** Returns the outages and the restarts that the trade-offs excuse. */
export function findExcuses(
  comparison: GroupComparison,
  kinds: readonly GroupTradeOffKind[],
): Pick<GroupExperience, 'outages' | 'restarts'> {
  const tradeOffs = kinds.map((kind): GroupTradeOff => GROUP_TRADE_OFFS[kind]);
  return {
    outages: tradeOffs.flatMap((it) => it.outages?.(comparison) ?? []),
    restarts: tradeOffs.flatMap((it) => it.restarts?.(comparison) ?? []),
  };
}
