/** Carries out `--end-drain`, with which an operator ends a drain as soon as the destination node serves. */

import { isRelayOrdered, drainingNodeOf } from '../../membership/moves/move.js';
import { relayedMoves } from '../../membership/moves/relayed-move.js';
import type { Placements } from '../candidates/eligibility.js';
import type { ClusterSnapshot } from '../state.js';
import { isRunningOnNode } from './request-planning.js';

/** Returns the placements that end the drains which a pending request concerns. The packages in `held` are left alone. */
export function placementsEndingDrains(snapshot: ClusterSnapshot, held: ReadonlySet<string>): Placements {
  const change: Placements = {};
  for (const [name, placement] of relayedMoves(snapshot.clusterState)) {
    if (!isRelayOrdered(placement) || drainingNodeOf(placement) === null || held.has(name)) continue;
    const { node, giver } = placement;
    const isRequested = Object.values(snapshot.memory.tasks ?? {}).some(({ request, answer }) => {
      if (answer !== null || !('endDrain' in request) || request.endDrain !== true) return false;
      return request.ask === 'package-move' ? request.package === name : [node, giver.node].includes(request.node);
    });
    if (isRequested && isRunningOnNode(snapshot, name, node)) {
      change[name] = { node, state: 'run', giver: { ...giver, relay: 'halt' } };
    }
  }
  return change;
}
