/** Determines how a relayed move changes what the membership stage allows this node to serve. */

import { isRelayed, hasMoveInProgress } from '../../membership/moves/move.js';
import { compareVersions, type StateVersion } from '../../membership/replication/cluster-state.js';
import type { TakeoverContext } from '../context.js';
import { isBeforeSwitch } from './state.js';

/**
 * Returns the epoch under which this node may run the package if it has a lease, or null if it may not.
 *
 * The source node keeps its old epoch until it switches. That is safe, because no other node may hold the addresses
 * before this node reports the switch, confirms the release or loses its lease. The destination node may start only
 * once the source node has offered the package (rule M1) or has left the placement.
 */
export function servableEpochDuringRelay(context: TakeoverContext, name: string): StateVersion | null {
  const { env, state, servingPermission } = context;
  const granted = servingPermission.may[name] ?? null;
  const outgoing = state.relays?.outgoing[name];
  if (outgoing !== undefined && (granted === null || compareVersions(granted, outgoing.epoch) < 0)) {
    return isBeforeSwitch(outgoing) ? env.jobs[name]!.epoch : null;
  }
  const placement = servingPermission.clusterState?.placements[name];
  if (granted === null || !hasMoveInProgress(placement) || placement.node !== env.self.name) return granted;
  const incoming = state.relays?.incoming[name];
  if (incoming === undefined || compareVersions(incoming.epoch, granted) !== 0) {
    return isRelayed(placement) ? null : granted;
  }
  if (incoming.peerStep === 'returning') return null;
  return incoming.peerStep === null ? null : granted;
}
