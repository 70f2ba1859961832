/**
 * Recognizes a move back during a drain (rule M8). Each node then has a part in two moves: the old node goes on draining
 * and the new node goes on returning segments to it, until the new node switches.
 *
 *   new node   returning ──"returning"──▶        tracking ──▶ forwarding and draining
 *   old node   forwarding and draining ──"draining"──▲            └──"switched"──▶ holds the addresses, returning
 */

import { isRelayed } from '../../membership/moves/move.js';
import { orderForNode } from '../../membership/moves/order.js';
import { compareVersions, type Placement } from '../../membership/replication/cluster-state.js';
import type { TakeoverContext } from '../context.js';
import type { IncomingRelay, OutgoingRelay } from './state.js';

/** Returns whether the placement moves the package back to the node from which it came in the move `earlier`. */
export function reverses(placement: Placement | undefined, earlier: OutgoingRelay | IncomingRelay): boolean {
  return isRelayed(placement) && compareVersions(placement.giver.epoch, earlier.epoch) === 0;
}

/** Returns whether the package is on its way back to this node, which is the source node of `relay`. */
export function isComingBack({ env, servingPermission }: TakeoverContext, name: string, relay: OutgoingRelay): boolean {
  const placement = servingPermission.clusterState?.placements[name];
  return reverses(placement, relay) && orderForNode(placement, env.self.name) === 'run';
}

/** Returns whether this node must still send the segments of other connections to a node that is draining them. */
export function isReturningSegments({ state }: TakeoverContext, name: string): boolean {
  const relay = state.relays?.incoming[name];
  return relay?.peerStep === 'switched' && relay.drainMs !== undefined;
}
