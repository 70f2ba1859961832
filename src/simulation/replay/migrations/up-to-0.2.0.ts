/** Migrates what the versions up to 0.2.0 recorded. */

import type { NodeState } from '../../../core/node.js';
import { move } from './fields.js';

/** Renames the fields that versions up to 0.2.0 recorded under other names. */
export function renameFieldsOf020({ membership, placement, takeover, reconfig, jobs }: NodeState): void {
  move(membership, 'post', 'election');
  for (const peer of Object.values(membership.peers)) move(peer, 'ailments', 'healthFlags');
  move(placement, 'wishes', 'requestedNodes');
  move(placement, 'equipment', 'prerequisites');
  move(takeover.floating, 'inquests', 'peerProbes');
  move(takeover.floating, 'lastMandate', 'lastPermission');
  for (const net of Object.values(takeover.nets)) {
    move(net, 'mending', 'repairs');
    if ('following' in net && net.following) move(net.following, 'wish', 'request');
  }
  // A recording of 0.1.0 lacks the reconfig stage.
  if (reconfig !== undefined) move(reconfig, 'errands', 'pendingRequests');
  for (const job of Object.values(jobs)) move(job, 'isDark', 'isUnreachable');
}
