/**
 * What ails a node, so that it is no good place for packages: flags 1, of which a later version may know more, and may write
 * more behind them. Said beside the standing words while something does; words without it say that nothing does.
 */
import { PART, type Part } from './part.js';

const CANNOT_STORE = 1;
const LOSES_LEASE = 2;
const OUTLASTS_LEASE = 4;
const ASKS_FOR_TIME = 8;

export interface Ailments {
  /** Its disk takes no document: it can follow no order, and its lease ends with the next change. */
  cannotStore: boolean;
  /** Its lease ended again and again lately. */
  losesLease: boolean;
  /** Since a maintenance or a restart its gate may stay open when its lease ends. */
  outlastsLease?: true;
  /** Its daemon is about to restart (rule U1). */
  asksForTime?: true;
}

export const WELL: Ailments = { cannotStore: false, losesLease: false };

/** None where nothing ails it. */
export function encodeAilments({ cannotStore, losesLease, outlastsLease, asksForTime }: Ailments): Part[] {
  const flags =
    (cannotStore ? CANNOT_STORE : 0) |
    (losesLease ? LOSES_LEASE : 0) |
    (outlastsLease ? OUTLASTS_LEASE : 0) |
    (asksForTime ? ASKS_FOR_TIME : 0);
  return flags === 0 ? [] : [{ kind: PART.ailments, bytes: Uint8Array.of(flags) }];
}

export function ailmentsIn(parts: readonly Part[]): Ailments {
  const flags = parts.find(({ kind }) => kind === PART.ailments)?.bytes[0] ?? 0;
  if (flags === 0) return WELL;
  return {
    cannotStore: (flags & CANNOT_STORE) !== 0,
    losesLease: (flags & LOSES_LEASE) !== 0,
    ...((flags & OUTLASTS_LEASE) !== 0 && { outlastsLease: true }),
    ...((flags & ASKS_FOR_TIME) !== 0 && { asksForTime: true }),
  };
}
