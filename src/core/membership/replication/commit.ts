/** Lets the coordinator write the next version of the cluster state, and commits it once a quorum has stored it. */
import { assert } from '../../base/assert.js';
import type { Cause } from '../../reporting/cause.js';
import {
  BLANK_VERSION,
  compareVersions,
  formatStateVersion,
  type ClusterState,
  type Placement,
  type StateVersion,
} from './cluster-state.js';
import { updateDurableRecord } from './durable.js';
import { isQuorum, voterNames } from '../voters/quorum.js';
import { clusterStateVersionInRecord, type CoordinatorState, type VoterKey, type MembershipContext } from '../state.js';
import { moveOf } from '../moves/move.js';
import { roundBecameDue, versionCommitted, versionProposed } from './coordinator-progress.js';

/** Creates the next version of the cluster state. It is sent to all nodes while it is being stored locally. */
export function appendClusterState(
  context: MembershipContext,
  election: CoordinatorState,
  content: Omit<ClusterState, 'version'>,
  cause: Cause,
): StateVersion {
  const { state } = context;
  const { term, document } = state.record;
  assert(state.election === election, 'only the coordinator in office writes the cluster state');
  const newest = clusterStateVersionInRecord(state.record);
  assert(cause === 'elected' || compareVersions(election.committed, newest) === 0, 'one change at a time (rule C3)');
  const version = { term, revision: newest.revision + 1 };
  versionProposed(election, context.now, cause, document);
  updateDurableRecord(context, { document: { ...content, version } });
  return version;
}

/**
 * Commits the cluster state if a quorum has stored it. Rule C1: only versions of the current term are counted, and
 * older ones are committed with them.
 */
export function advanceCommit({ state, now, out }: MembershipContext, election: CoordinatorState): void {
  const { document } = state.record;
  if (document === null || compareVersions(election.committed, document.version) >= 0) return;
  const has = (voter: VoterKey): boolean =>
    compareVersions(election.acked[voter]?.version ?? BLANK_VERSION, document.version) >= 0;
  if (!isQuorum(document.voters, has)) return;
  versionCommitted(election, document.version);
  // Announce the commit immediately, because a package's new owner may start it only after learning of the commit. In a
  // prepared move (rule C7), the old owner is notified first instead, and the new one after the package is released.
  const placed = changedPlacements(election.before, document);
  const isPrepared = (placement: Placement): boolean =>
    moveOf(placement).is === 'prepared' && compareVersions(placement.epoch, document.version) === 0;
  if (placed.length === 0 || !placed.every(([, placement]) => isPrepared(placement))) roundBecameDue(election);
  const evidence = { version: formatStateVersion(document.version), ...differences(election.before, document, placed) };
  out.push({ kind: 'journal', entry: { at: now, event: 'committed', cause: election.cause, evidence } });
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
