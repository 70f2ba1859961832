/**
 * Lists the ways in which the candidate may serve its clients worse than the reference on purpose. Each is recognized from
 * the injected faults and from the nodes that the switch saw answering, and never from a daemon's own state.
 */
import type { Ms } from '../../src/core/input.js';
import type { Period } from '../../src/simulation/downtime/periods.js';
import type { History } from './history.js';
import type { Play } from './play.js';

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

const UNDONE_WITHIN_MS: Ms = 10_000;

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
} satisfies Record<string, TradeOff>;

export type TradeOffKind = keyof typeof TRADE_OFFS;
