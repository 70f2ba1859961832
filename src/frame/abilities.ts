/**
 * What the speaker knows to do that a daemon of an older version does not: flags 1, of which a later version may know more, and may write
 * more behind them. Said beside the standing words; whoever says nothing of the kind is of 0.1.0.
 */
import { PART, type Part } from './part.js';

const HANDS_OVER = 1;
const OBEYS_LOCKS = 2;

export interface Abilities {
  /** It obeys a document that prepares a move (rule C7). */
  handsOver: boolean;
  /** It obeys locks of packages and nodes, and maintenance (rule K1). */
  obeysLocks: boolean;
}

export const NO_ABILITIES: Abilities = { handsOver: false, obeysLocks: false };

/** Of this version. */
export const ABILITIES: Part = { kind: PART.abilities, bytes: Uint8Array.of(HANDS_OVER | OBEYS_LOCKS) };

export function abilitiesIn(parts: readonly Part[]): Abilities {
  const flags = parts.find(({ kind }) => kind === PART.abilities)?.bytes[0] ?? 0;
  return { handsOver: (flags & HANDS_OVER) !== 0, obeysLocks: (flags & OBEYS_LOCKS) !== 0 };
}
