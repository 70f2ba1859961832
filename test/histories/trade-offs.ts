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

/** Returns the first visits to a node that end with a return, or with the end of the history. */
function trials({ candidate: { stays }, reference }: Comparison): Stay[] {
  return stays.filter(({ node, toMs }, i) => {
    const isFirstVisit = i > 0 && stays.findIndex((stay) => stay.node === node) === i;
    const movesOn = i + 1 < stays.length && stays[i + 1]!.node !== stays[i - 1]?.node;
    return isFirstVisit && !movesOn && nodeAt(reference, toMs) !== node;
  });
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
const FLAP_AVOIDED_MS: Ms = 30_000;

/** Returns the reference's returns to a node whose link had flapped, as far as the candidate has not followed them. */
function refusedReturns({ history, candidate, reference }: Comparison): Period[] {
  const hasFlapped = ({ node, fromMs }: Stay): boolean =>
    history.faults.some((fault) => isFlap(fault) && fault.node === node && fault.fromMs < fromMs);
  // A node that serves nobody must be left even for a link that flaps.
  const isBlocked = (node: string | undefined): boolean =>
    history.faults.some((fault) => fault.node === node && /^(block|unbind)-/.test(fault.text));
  return reference.stays.slice(1).filter((stay) => {
    const node = nodeAt(candidate, stay.fromMs);
    return hasFlapped(stay) && node !== stay.node && !isBlocked(node);
  });
}

const INTERRUPTED_TRIAL_MS: Ms = 30_000;

function interruptedTrials(comparison: Comparison): Period[] {
  const flaps = comparison.history.faults.filter(isFlap);
  return trials(comparison).filter(
    ({ node, fromMs, toMs }) =>
      toMs - fromMs <= INTERRUPTED_TRIAL_MS &&
      flaps.some((flap) => flap.node === node && flap.fromMs > fromMs && flap.fromMs < fromMs + UNDONE_WITHIN_MS),
  );
}

export const TRADE_OFFS = {
  'move-undone': {
    reason: 'Only a move shows whether clients reach the package on a standby node. Each node is tried once.',
    boundMs: UNDONE_WITHIN_MS,
    find: undoneMoves,
  },
  'trial-interrupted': {
    reason:
      'A link that begins to flap during a trial explains the silence of the clients, so the verdict has to wait.',
    boundMs: INTERRUPTED_TRIAL_MS,
    find: interruptedTrials,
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
