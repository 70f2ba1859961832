/**
 * Lists the ways in which the candidate may serve its clients worse than the reference on purpose. Each is recognized from
 * the injected faults and from the nodes that the switch saw answering, and never from a daemon's own state.
 */

import { PORT_ATTEMPT_EVERY_MS } from '../../drivers/lab.js';
import type { Ms } from '../../src/base/time.js';
import { packageVersion } from '../../src/config/version.js';
import { isOlderVersion } from '../../src/host/platform.js';
import { clip, lengthOf, type Period } from '../../src/simulation/downtime/periods.js';
import { isGateway, nodesOf, SWITCHES } from '../matrix/sites.js';
import { LAST_RELEASE } from '../release.js';
import type { ContenderName } from './contenders.js';
import { START_MS, type History, type TimedFault } from './history.js';
import type { Play, Stay } from './play.js';

export interface Comparison {
  history: History;
  candidate: Play;
  reference: Play;
}

export interface TradeOff {
  reason: string;
  /** The version that first accepted this harm. */
  introducedIn: string;
  /** The longest time that one occurrence can excuse. */
  boundMs: Ms;
  /** Returns the periods in which the trade-off occurred. The judge shortens each to the bound. */
  find: (comparison: Comparison) => Period[];
}

export function nodeAt({ stays }: Play, atMs: Ms): string | undefined {
  return stays.findLast(({ fromMs }) => fromMs <= atMs)?.node;
}

const UNDONE_WITHIN_MS: Ms = 12_000;

/** baton takes at most this long to act on a fault that clients notice. */
const REACTION_MS: Ms = 15_000;

const isActiveAt = ({ fromMs, repairedMs = Infinity }: TimedFault, atMs: Ms): boolean =>
  fromMs <= atMs && atMs < repairedMs;

/** A stay that begins with a move, and the node that the package left. */
type Visit = Stay & { from: string };

/** Returns the stays that begin with the package's first move to a node. */
function firstVisits({ stays }: Play): Visit[] {
  return stays.flatMap((stay, i) =>
    i > 0 && stays.findIndex(({ node }) => node === stay.node) === i ? { ...stay, from: stays[i - 1]!.node } : [],
  );
}

/** The gap that the move itself causes does not count, and neither does a loss before `sinceMs`. */
function followsLoss({ clients, held }: Play, { fromMs }: Stay, sinceMs: Ms = 0): boolean {
  const releasedMs = Math.min(fromMs, held.findLast((it) => it.fromMs < fromMs)?.toMs ?? fromMs);
  const before = { fromMs: Math.max(sinceMs, fromMs - REACTION_MS), toMs: releasedMs - PORT_ATTEMPT_EVERY_MS };
  return clients.some(({ downtime }) => clip(downtime, before).length > 0);
}

/** Returns the first visits to a node that follow a loss for the clients, and after which the reference is elsewhere. */
function trials({ candidate, reference }: Comparison): Visit[] {
  return firstVisits(candidate).filter(
    (stay) => followsLoss(candidate, stay) && nodeAt(reference, stay.toMs) !== stay.node,
  );
}

function undoneMoves(comparison: Comparison): Period[] {
  return trials(comparison).filter(({ fromMs, toMs }) => toMs - fromMs <= UNDONE_WITHIN_MS);
}

function faultsAfterMoves({ history, candidate, reference }: Comparison): Period[] {
  return history.faults
    .filter(({ node, fromMs }) => node === nodeAt(candidate, fromMs) && node !== nodeAt(reference, fromMs))
    .map(({ fromMs }) => ({ fromMs, toMs: Infinity }));
}

const isFlap = ({ text }: TimedFault): boolean => text.startsWith('flap');
const isBlock = ({ text }: TimedFault): boolean => /^(block|unbind)-/.test(text);
const FLAP_AVOIDED_MS: Ms = 30_000;

/** Returns the reference's returns to a node whose link had flapped, as far as the candidate has not followed them. */
function refusedReturns({ history, candidate, reference }: Comparison): Period[] {
  const hasFlapped = ({ node, fromMs }: Stay): boolean =>
    history.faults.some((fault) => isFlap(fault) && fault.node === node && fault.fromMs < fromMs);
  // A node that serves nobody must be left even for a link that flaps.
  const isBlocked = (node: string | undefined): boolean =>
    history.faults.some((fault) => fault.node === node && isBlock(fault));
  return reference.stays.slice(1).filter((stay) => {
    const node = nodeAt(candidate, stay.fromMs);
    return hasFlapped(stay) && node !== stay.node && !isBlocked(node);
  });
}

const INTERRUPTED_TRIAL_MS: Ms = 30_000;

/** A link or a switch that carries only heartbeats does not silence any client. */
function silencesClients({ text }: TimedFault): boolean {
  const [kind = '', part = ''] = text.split(' ');
  return ['flap', 'switch-off', 'service-off'].includes(kind) && part !== SWITCHES.hb0 && !part.endsWith('.hb0');
}

/** Returns the trials that were undone late, after such a fault had begun in them. */
function interruptedTrials(comparison: Comparison): Period[] {
  const faults = comparison.history.faults.filter(silencesClients);
  return trials(comparison).filter(
    ({ node, from, fromMs, toMs }) =>
      nodeAt(comparison.candidate, toMs) === from &&
      toMs - fromMs <= INTERRUPTED_TRIAL_MS &&
      faults.some((it) => (it.node ?? node) === node && it.fromMs > fromMs && it.fromMs < fromMs + UNDONE_WITHIN_MS),
  );
}

/** Returns the first moves off a node on which such a fault was active shortly before. */
function movesAfter({ history, candidate }: Comparison, pattern: RegExp): Stay[] {
  return firstVisits(candidate).filter(({ from, fromMs }) =>
    history.faults.some(
      ({ text, node = from, repairedMs = Infinity, ...fault }) =>
        pattern.test(text) && node === from && fault.fromMs < fromMs && repairedMs > fromMs - REACTION_MS,
    ),
  );
}

function movesOffSharedFlaps(comparison: Comparison): Stay[] {
  const { site } = comparison.history;
  const { targets } = (site.settings?.net ?? {}) as { targets?: [] };
  const hasOnlyCarrier = isGateway(site) || (site.hasNoDefaultRoute && targets?.length === 0);
  return hasOnlyCarrier ? movesAfter(comparison, /^switch-/).slice(0, 1) : [];
}

/**
 * Returns the time for which the package stays blocked after its first move from one blocked node to another, if its
 * clients had noticed the first block. No later stay counts, because a package must not bounce.
 */
function staysOnSecondBlockedNode({ history, candidate }: Comparison): Period[] {
  const { stays } = candidate;
  const blocksAt = (node: string | undefined, atMs: Ms): TimedFault[] =>
    history.faults.filter((fault) => fault.node === node && isBlock(fault) && isActiveAt(fault, atMs));
  const index = stays.findIndex(({ node, fromMs }, i) =>
    [stays[i - 1]?.node, node].every((it) => blocksAt(it, fromMs).length > 0),
  );
  if (index === -1) return [];
  const [first, second] = [stays[index - 1]!, stays[index]!];
  if (!followsLoss(candidate, second, first.fromMs)) return [];
  const repairs = blocksAt(second.node, second.fromMs).map(({ repairedMs = Infinity }) => repairedMs);
  return clip([second], { fromMs: second.fromMs, toMs: Math.max(...repairs) });
}

function movesOffDeadBondMembers(comparison: Comparison): Stay[] {
  const kind = comparison.history.site.bond?.kind;
  return kind === 'lacp' || kind === 'mlag' ? movesAfter(comparison, /^drop \w+ \w+\.eth/) : [];
}

/** Returns the share of round trips that a `loss` fault spoils, or 0 for any other fault and for a heartbeat link. */
function roundTripLoss({ text }: TimedFault): number {
  const [, percent = 0, direction] = /^loss (\d+)% \w+\.(?:eth|wan)\d (\w+)/.exec(text) ?? [];
  return 1 - (1 - Number(percent) / 100) ** (direction === 'both' ? 2 : 1);
}

/** Returns the time for which a package stays on the less lossy of two nodes, after only the other has been repaired. */
function staysOnLessLossyNodes({ history, candidate }: Comparison): Period[] {
  const worstLossAt = (node: string, atMs: Ms): TimedFault | undefined =>
    history.faults
      .filter((fault) => fault.node === node && roundTripLoss(fault) > 0 && isActiveAt(fault, atMs))
      .sort((a, b) => roundTripLoss(b) - roundTripLoss(a))[0];
  return firstVisits(candidate).flatMap((stay) => {
    const left = worstLossAt(stay.from, stay.fromMs);
    const met = worstLossAt(stay.node, stay.fromMs);
    if (left?.repairedMs === undefined || met === undefined || roundTripLoss(met) >= roundTripLoss(left)) return [];
    return clip([stay], { fromMs: left.repairedMs, toMs: met.repairedMs ?? Infinity });
  });
}

/** No outage that is short, in the sense of the trade-offs below, lasts longer than this. */
const SHORT_OUTAGE_MS: Ms = 3000;

/** Returns the periods in which a node's cable to the clients has no carrier. */
function cableOutages({ faults }: History, node: string): Period[] {
  return faults.flatMap(({ text, fromMs, repairedMs = Infinity }) => {
    if (text === `cut ${node}.eth0`) return [{ fromMs, toMs: repairedMs }];
    if (!text.startsWith(`flap ${node}.eth0 `)) return [];
    const [downMs = 0, upMs = 0, times = 0] = text
      .split(' ')
      .slice(2)
      .map((it) => Number.parseInt(it));
    const starts = Array.from({ length: times }, (_, i) => fromMs + i * (downMs + upMs));
    return starts.map((atMs) => ({ fromMs: atMs, toMs: atMs + downMs }));
  });
}

/** Returns the periods in which the switch of those cables is off. */
function switchOutages({ faults }: History): Period[] {
  return faults
    .filter(({ text }) => text === `switch-off ${SWITCHES.eth0}`)
    .map(({ fromMs, repairedMs = Infinity }) => ({ fromMs, toMs: repairedMs }));
}

/** Returns the second outage of a node's only cable, if it is short and only the candidate has stayed for it. */
function secondOutages({ history, candidate, reference }: Comparison): Period[] {
  if (history.site.nics.length > 1) return [];
  return nodesOf(history.site).flatMap((node) =>
    cableOutages(history, node)
      .slice(1, 2)
      .filter((outage) => lengthOf(outage) <= SHORT_OUTAGE_MS)
      .filter(({ fromMs }) => nodeAt(candidate, fromMs) === node && nodeAt(reference, fromMs) !== node),
  );
}

/** A carrier loss within this time of another one is not forgiven. */
const RECENT_LOSS_MS: Ms = 30_000;

/**
 * Returns the end of an outage that the candidate began at the second of two carrier losses, and the reference at the first.
 * The period is as long as the time between the two losses.
 */
function laterRestarts({ history, candidate, reference }: Comparison): Period[] {
  const node = nodeAt(reference, START_MS);
  if (history.site.nics.length > 1 || node === undefined) return [];
  const losses = [...cableOutages(history, node), ...switchOutages(history)];
  const [first, second] = losses.sort((a, b) => a.fromMs - b.fromMs);
  if (first === undefined || second === undefined) return [];
  const hasServedBetween = candidate.clients[0]!.downtime.every(
    (it) => it.fromMs >= first.toMs || it.toMs < second.fromMs,
  );
  const restart = reference.clients[0]!.downtime.find(({ toMs }) => toMs > second.fromMs);
  if (!hasServedBetween || restart === undefined || restart.fromMs >= second.fromMs) return [];
  return [{ fromMs: restart.toMs, toMs: restart.toMs + second.fromMs - first.fromMs }];
}

function endsOfShortSwitchOutages({ history }: Comparison): Period[] {
  return switchOutages(history)
    .filter((outage) => lengthOf(outage) <= SHORT_OUTAGE_MS)
    .map(({ toMs }) => ({ fromMs: toMs, toMs: Infinity }));
}

/** A trade-off with this bound excuses the resets and restarts of a move, but no downtime. */
const ONLY_DISRUPTION: Ms = 0;

export const TRADE_OFFS = {
  'multicast-loss-left': {
    reason: 'Lost multicast is the only sign of lost broadcasts, so even a package without IPv6 leaves the interface.',
    introducedIn: '0.10.0',
    boundMs: ONLY_DISRUPTION,
    find: (comparison) => movesAfter(comparison, /^drop-multicast/),
  },
  'large-frames-lost': {
    reason: 'Real clients need large frames, although the simulated ones send only small packets and lose nothing.',
    introducedIn: '0.10.0',
    boundMs: ONLY_DISRUPTION,
    find: (comparison) => movesAfter(comparison, /^small-frames/),
  },
  'dead-bond-member-left': {
    reason: 'A dead LACP member cuts off a share of real clients, although the hash can spare the few simulated ones.',
    introducedIn: '0.10.0',
    boundMs: ONLY_DISRUPTION,
    find: movesOffDeadBondMembers,
  },
  'faulty-uplink-left': {
    reason: 'Real clients need the uplink of a gateway, although the simulated ones use only its inner address.',
    introducedIn: '0.10.0',
    boundMs: ONLY_DISRUPTION,
    find: (comparison) => (comparison.candidate.usesUplink ? movesAfter(comparison, /\.wan0\b/) : []),
  },
  'shared-switch-flaps': {
    reason:
      'Without a ping target or a gateway, a standby that keeps its carrier cannot know that it shares the outages.',
    introducedIn: '0.10.0',
    boundMs: ONLY_DISRUPTION,
    find: movesOffSharedFlaps,
  },
  'move-gains-little': {
    reason:
      'A move off a node that has failed clients resets their connections, and nobody can foresee that the fault will soon end.',
    introducedIn: '0.10.0',
    boundMs: ONLY_DISRUPTION,
    find: ({ candidate }) => firstVisits(candidate).filter((stay) => followsLoss(candidate, stay)),
  },
  'move-undone': {
    reason: 'Only a move shows whether clients reach the package on a standby node. Each node is tried once.',
    introducedIn: '0.10.0',
    boundMs: UNDONE_WITHIN_MS,
    find: undoneMoves,
  },
  'trial-interrupted': {
    reason:
      'A link, a switch or a service that fails during a trial explains the silence of the clients, so the verdict has to wait.',
    introducedIn: '0.10.0',
    boundMs: INTERRUPTED_TRIAL_MS,
    find: interruptedTrials,
  },
  'fault-after-move': {
    reason: 'No choice of a node can foresee the next fault, and the package needs time to leave it.',
    introducedIn: '0.10.0',
    boundMs: 15_000,
    find: faultsAfterMoves,
  },
  'flapped-node-avoided': {
    reason:
      'A link that has just flapped has not shown that it is better, and links that flap in turn must not be chased.',
    introducedIn: '0.10.0',
    boundMs: FLAP_AVOIDED_MS,
    find: refusedReturns,
  },
  'lossy-on-two-nodes': {
    reason:
      'baton cannot predict that the worse of two lossy links is repaired first. The package can then stay on the other indefinitely.',
    introducedIn: '0.10.0',
    boundMs: Infinity,
    find: staysOnLessLossyNodes,
  },
  'blocked-on-two-nodes': {
    reason: 'A package whose move has not helped stays, because nothing shows which other node has been repaired.',
    introducedIn: '0.10.0',
    boundMs: Infinity,
    find: staysOnSecondBlockedNode,
  },
  'first-pull-forgiven': {
    reason: 'One short pull does not show that a cable flaps, so a package leaves such a cable one outage later.',
    introducedIn: '0.12.0',
    boundMs: SHORT_OUTAGE_MS,
    find: secondOutages,
  },
  'second-pull-restarts': {
    reason: 'A second pull restarts the programs as the first used to, so they are ready that much later.',
    introducedIn: '0.12.0',
    boundMs: RECENT_LOSS_MS,
    find: laterRestarts,
  },
  'switch-return-unannounced': {
    reason:
      "A package that has stayed does not announce its addresses, because a bouncing plug would exceed a switch's ARP limit.",
    introducedIn: '0.12.0',
    boundMs: 600,
    find: endsOfShortSwitchOutages,
  },
} satisfies Record<string, TradeOff>;

export type TradeOffKind = keyof typeof TRADE_OFFS;

/** A release already pays for the trade-offs that it has, so against it they could only hide a regression. */
export function acceptedAgainst<Kind extends string>(
  reference: ContenderName,
  tradeOffs: Record<Kind, Pick<TradeOff, 'introducedIn'>>,
): Kind[] {
  const kinds = Object.keys(tradeOffs) as Kind[];
  if (reference === 'staying-put') return kinds;
  const version = reference === LAST_RELEASE ? LAST_RELEASE : packageVersion();
  return kinds.filter((kind) => isOlderVersion(version, tradeOffs[kind].introducedIn));
}

export const tradeOffsAgainst = (reference: ContenderName): TradeOffKind[] => acceptedAgainst(reference, TRADE_OFFS);
