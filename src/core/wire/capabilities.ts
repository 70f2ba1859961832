/**
 * What the speaker knows to do that a daemon of an older version does not, said beside the standing words. Whoever says nothing of the
 * kind is of 0.1.0. A later version may know more flags, and may write more behind these bytes.
 *
 *   flags 1 · its version of baton: major 1, minor 1, patch 1
 */
import { PART, type Part } from './part.js';

const HANDS_OVER = 1;
const OBEYS_LOCKS = 2;
const AWAITS_RESTARTS = 4;

export interface Abilities {
  /** It obeys a document that prepares a move (rule C7). */
  handsOver: boolean;
  /** It obeys locks of packages and nodes, and maintenance (rule K1). */
  obeysLocks: boolean;
  /** As coordinator it waits for a node that restarts on purpose (rule U2). */
  awaitsRestarts: boolean;
  version: string;
}

export const NO_ABILITIES: Abilities = { handsOver: false, obeysLocks: false, awaitsRestarts: false, version: '0.1.0' };

/** Those of this code, which is of that version. */
export function encodeAbilities(version: string): Part {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((number) => parseInt(number));
  return {
    kind: PART.abilities,
    bytes: Uint8Array.of(HANDS_OVER | OBEYS_LOCKS | AWAITS_RESTARTS, major, minor, patch),
  };
}

export function abilitiesIn(parts: readonly Part[]): Abilities {
  const bytes = parts.find(({ kind }) => kind === PART.abilities)?.bytes;
  if (bytes === undefined) return NO_ABILITIES;
  const flags = bytes[0] ?? 0;
  return {
    handsOver: (flags & HANDS_OVER) !== 0,
    obeysLocks: (flags & OBEYS_LOCKS) !== 0,
    awaitsRestarts: (flags & AWAITS_RESTARTS) !== 0,
    version: bytes.length < 4 ? NO_ABILITIES.version : `${bytes[1]}.${bytes[2]}.${bytes[3]}`,
  };
}
