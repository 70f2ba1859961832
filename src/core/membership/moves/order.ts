/** Answers what a placement orders one node to do with its package. */

import type { Placement, StateVersion } from '../replication/cluster-state.js';
import { moveOf } from './move.js';

export type NodeOrder =
  | 'run'
  /** The package stays placed on the node, which must stop it. */
  | 'stop'
  /** The node is the source of a move, and must stop the package for the destination node. */
  | 'hand-over'
  /** The placement does not name the node. */
  | 'none';

export function orderForNode(placement: Placement | undefined, node: string): NodeOrder {
  if (moveOf(placement).source?.node === node) return 'hand-over';
  if (placement?.node !== node) return 'none';
  return placement.state === 'run' ? 'run' : 'stop';
}

/** Returns the epoch to which the node's order refers, or null if it has no order. A source node keeps its old epoch. */
export function epochForNode(placement: Placement | undefined, node: string): StateVersion | null {
  const { source } = moveOf(placement);
  if (source?.node === node) return source.epoch;
  return placement?.node === node ? placement.epoch : null;
}
