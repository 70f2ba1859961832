/**
 * Describes an earlier cluster of the same name whose state is still in the arbiter after the servers were reinstalled.
 * Its voters were other servers or other disks, so no node can vote under that state, and no new cluster is formed
 * while it exists (rule P3). A node without state leaves it alone, and an operator must clear the arbiter.
 */

import { nodesBlockingFormation } from '../elections/formation.js';
import { ARBITER_VOTER_NAME } from '../replication/cluster-state.js';
import type { MembershipContextWithoutActions } from '../state.js';
import { voterNames } from '../voters/quorum.js';
import { mayAdoptClusterState } from './arbiter.js';

export interface FormerCluster {
  nodes: string[];
  /** The command with which an operator clears the arbiter. */
  command: string;
}

/**
 * Returns the earlier cluster that the arbiter still holds. Returns null if there is none, or if a node that belongs to
 * it may still appear.
 */
export function findOldClusterOnArbiter(context: MembershipContextWithoutActions): FormerCluster | null {
  const { state } = context;
  const { arbiter, record } = state;
  const clusterState = arbiter?.seen?.record.document;
  if (record.document !== null || !arbiter || !clusterState || mayAdoptClusterState(context, clusterState)) return null;
  if (nodesBlockingFormation(context).length > 0) return null;
  const command = arbiter.disk === null ? 'baton arbiter clear' : 'baton arbiter clear && baton arbiter init';
  return { nodes: voterNames(clusterState.voters.next).filter((name) => name !== ARBITER_VOTER_NAME), command };
}
