/** Adopts a cluster state that comes from a coordinator, a founder, the arbiter or a forced start. */

import { abandonRole } from '../elections/role.js';
import { clusterStateVersionInRecord, type MembershipContext } from '../state.js';
import { compareVersions, type ClusterState } from './cluster-state.js';
import { updateDurableRecord } from './durable.js';

/**
 * Adopts a cluster state if it is newer than the stored one, and raises the term to at least that state's. A candidate
 * gives up, because it must not count its votes against a voter set that the coordinator of the same term has changed.
 */
export function adoptClusterState(context: MembershipContext, clusterState: ClusterState): boolean {
  const { state } = context;
  if (compareVersions(clusterState.version, clusterStateVersionInRecord(state.record)) <= 0) return false;
  if (state.election.role !== 'coordinator') abandonRole(state);
  const { term } = clusterState.version;
  updateDurableRecord(
    context,
    term > state.record.term ? { document: clusterState, term, votedFor: null } : { document: clusterState },
  );
  return true;
}
