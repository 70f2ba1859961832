/** Tells a package that has changed its node from one that has started again in place. */

import { causeTraits } from '../../core/reporting/placement-causes.js';
import type { PackageStatus } from '../../core/status.js';

/** Where this node last saw each package run. */
export type SeenPlacements = Record<string, { node: string; epoch: string }>;

export interface Arrival {
  from: string;
  cause: string;
  reason: string;
  isFailover: boolean;
}

/**
 * Returns how a package that has just started came to its node, or null if it has started in place. The last reason alone
 * does not tell, because a placement keeps the reason of its move through all later starts on that node.
 */
export function findArrival({ name, node, reasons = [] }: PackageStatus, seen: SeenPlacements): Arrival | null {
  const move = reasons.at(-1);
  if (move?.from === undefined) return null;
  const isNewestDecision = move === reasons[0];
  const lastRanElsewhere = seen[name] !== undefined && seen[name].node !== node;
  if (!isNewestDecision && !lastRanElsewhere) return null;
  return {
    from: move.from,
    cause: move.cause,
    reason: move.text,
    isFailover: causeTraits(move.cause).kind === 'failure',
  };
}
