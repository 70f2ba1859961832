/**
 * Lists the ways in which the candidate may serve its clients worse than the reference on purpose. Each is recognized from
 * the injected faults and from the nodes that the switch saw answering, and never from a daemon's own state.
 */
import type { Ms } from '../../src/core/input.js';
import type { Period } from '../../src/simulation/downtime/periods.js';
import type { History, TimedFault } from './history.js';
import type { Play, Stay } from './play.js';

export interface Comparison {
  history: History;
  candidate: Play;
  reference: Play;
}

export interface TradeOff {
  reason: string;
  /** The longest time that one occurrence can excuse. */
  boundMs: Ms;
  /** Returns the periods in which the trade-off occurred. The judge shortens each to the bound. */
  find: (comparison: Comparison) => Period[];
}

export function nodeAt({ stays }: Play, atMs: Ms): string | undefined {
  return stays.findLast(({ fromMs }) => fromMs <= atMs)?.node;
}

const UNDONE_WITHIN_MS: Ms = 12_000;

function undoneMoves({ candidate: { stays }, reference }: Comparison): Period[] {
  return stays.filter(({ node, fromMs, toMs }, i) => {
    const isFirstVisit = stays.findIndex((stay) => stay.node === node) === i;
    const isUndone = i > 0 && stays[i - 1]!.node === stays[i + 1]?.node && toMs - fromMs <= UNDONE_WITHIN_MS;
    return isFirstVisit && isUndone && nodeAt(reference, toMs) !== node;
  });
}

function faultsAfterMoves({ history, candidate, reference }: Comparison): Period[] {
  return history.faults
    .filter(({ node, fromMs }) => node === nodeAt(candidate, fromMs) && node !== nodeAt(reference, fromMs))
    .map(({ fromMs }) => ({ fromMs, toMs: Infinity }));
}

const isFlap = ({ text }: TimedFault): boolean => text.startsWith('flap');
const FLAP_AVOIDED_MS: Ms = 30_000;

/** Returns the reference's returns to a node whose link had flapped, as far as the candidate has not followed them. */
function refusedReturns({ history, candidate, reference }: Comparison): Period[] {
  const hasFlapped = ({ node, fromMs }: Stay): boolean =>
    history.faults.some((fault) => isFlap(fault) && fault.node === node && fault.fromMs < fromMs);
  return reference.stays.slice(1).filter((stay) => hasFlapped(stay) && nodeAt(candidate, stay.fromMs) !== stay.node);
}

export const TRADE_OFFS = {
  'move-undone': {
    reason: 'Only a move shows whether clients reach the package on a standby node. Each node is tried once.',
    boundMs: UNDONE_WITHIN_MS,
    find: undoneMoves,
  },
  'fault-after-move': {
    reason: 'No choice of a node can foresee the next fault, and the package needs time to leave it.',
    boundMs: 15_000,
    find: faultsAfterMoves,
  },
  'flapped-node-avoided': {
    reason:
      'A link that has just flapped has not shown that it is better, and links that flap in turn must not be chased.',
    boundMs: FLAP_AVOIDED_MS,
    find: refusedReturns,
  },
} satisfies Record<string, TradeOff>;

export type TradeOffKind = keyof typeof TRADE_OFFS;
