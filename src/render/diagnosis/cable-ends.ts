/** Relates the two ends of a heartbeat cable. Each end loses its carrier when the server at the other one is off. */

import type { CableEnd } from '../../base/configured/heartbeat-cables.js';
import type { NicCondition, NodeStatus } from '../../core/status.js';
import { networksDown } from '../alarm/service-state.js';

/** Returns undefined unless the interface is one end of a heartbeat cable. */
export function farEndOf({ heartbeatCables = [] }: NodeStatus, { node, nic }: CableEnd): CableEnd | undefined {
  const cable = heartbeatCables.find(({ ends }) => ends.some((it) => it.node === node && it.nic === nic));
  return cable?.ends.find((it) => it.node !== node);
}

/** Returns the node whose absence explains why the interface is down, if there is one. */
export function absentFarNode(status: NodeStatus, end: CableEnd & NicCondition): string | undefined {
  if (end.health !== 'down' || end.reason !== 'carrier') return undefined;
  const far = farEndOf(status, end);
  const peer = status.peers.find(({ node }) => node === far?.node);
  if (peer === undefined || peer.health === 'alive') return undefined;
  // If no other path could carry its heartbeats, a cut cable may be the reason for the peer's silence.
  const down = networksDown(status);
  const hasOtherPath = status.paths.some((it) => it.peer === peer.node && !down.includes(it.net));
  return peer.health === 'left' || hasOtherPath ? peer.node : undefined;
}
