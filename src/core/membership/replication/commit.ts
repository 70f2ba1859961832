/** Lets the coordinator write the next version of the cluster state, and commits it once a quorum has stored it. */

import { assert } from '../../../base/assert.js';
import type { Cause } from '../../reporting/cause.js';
import { moveOf } from '../moves/move.js';
import { clusterStateVersionInRecord, type CoordinatorState, type VoterKey, type MembershipContext } from '../state.js';
import { isQuorum, voterNames } from '../voters/quorum.js';
import {
  BLANK_VERSION,
  compareVersions,
  formatStateVersion,
  type ClusterState,
  type Placement,
  type StateVersion,
} from './cluster-state.js';
import { roundBecameDue, versionCommitted, versionProposed } from './coordinator-progress.js';
import { updateDurableRecord } from './durable.js';

/** Creates the next version of the cluster state. It is sent to all nodes while it is being stored locally. */
export function appendClusterState(
  context: MembershipContext,
  coordinator: CoordinatorState,
  content: Omit<ClusterState, 'version'>,
  cause: Cause,
): StateVersion {
  const { state } = context;
  const { term, document: clusterState } = state.record;
  assert(state.election === coordinator, 'only the coordinator in office writes the cluster state');
  const newest = clusterStateVersionInRecord(state.record);
  assert(cause === 'elected' || compareVersions(coordinator.committed, newest) === 0, 'one change at a time (rule C3)');
  const version = { term, revision: newest.revision + 1 };
  versionProposed(coordinator, context.now, cause, clusterState);
  updateDurableRecord(context, { document: { ...content, version } });
  return version;
}

/**
 * Commits the cluster state if a quorum has stored it. Rule C1: only versions of the current term are counted, and
 * older ones are committed with them.
 */
export function advanceCommit({ state, now, out }: MembershipContext, coordinator: CoordinatorState): void {
  const { document: clusterState } = state.record;
  if (clusterState === null || compareVersions(coordinator.committed, clusterState.version) >= 0) return;
  const has = (voter: VoterKey): boolean =>
    compareVersions(coordinator.acked[voter]?.version ?? BLANK_VERSION, clusterState.version) >= 0;
  if (!isQuorum(clusterState.voters, has)) return;
  versionCommitted(coordinator, clusterState.version);
  // Announce the commit immediately, because a package's new owner may start it only after learning of the commit. In a
  // prepared move (rule C7), the old owner is notified first instead, and the new one after the package is released.
  const placed = changedPlacements(coordinator.before, clusterState);
  const isPrepared = (placement: Placement): boolean =>
    moveOf(placement).is === 'prepared' && compareVersions(placement.epoch, clusterState.version) === 0;
  if (placed.length === 0 || !placed.every(([, placement]) => isPrepared(placement))) roundBecameDue(coordinator);
  const evidence = {
    version: formatStateVersion(clusterState.version),
    ...differences(coordinator.before, clusterState, placed),
  };
  out.push({ kind: 'journal', entry: { at: now, event: 'committed', cause: coordinator.cause, evidence } });
}

function changedPlacements(before: ClusterState | null, after: ClusterState): [string, Placement][] {
  return Object.entries(after.placements).filter(
    ([name, placement]) => JSON.stringify(before?.placements[name]) !== JSON.stringify(placement),
  );
}

function differences(
  before: ClusterState | null,
  after: ClusterState,
  changed: readonly [string, Placement][],
): Record<string, unknown> {
  const placed: Record<string, string> = {};
  for (const [name, { node, state, epoch }] of changed) {
    placed[name] = `${node ?? 'nowhere'} ${state} ${formatStateVersion(epoch)}`;
  }
  const isOtherVoters = JSON.stringify(before?.voters) !== JSON.stringify(after.voters);
  const isOrdered = JSON.stringify(before?.orders) !== JSON.stringify(after.orders);
  return {
    ...(Object.keys(placed).length > 0 && { placed }),
    ...(isOrdered && { orders: after.orders }),
    ...(isOtherVoters && { voters: voterNames(after.voters.next) }),
  };
}
