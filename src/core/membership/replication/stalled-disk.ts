/** Keeps the active node in office while its own disk hangs or fails, as long as nothing has to move (rule D2). */

import { runsAnyPackage } from '../elections/active-nodes.js';
import type { CoordinatorState, CoordinatorWork, MembershipContextWithoutActions } from '../state.js';
import { reachesMajority } from '../voters/reachable-voters.js';
import { compareVersions, type ClusterState } from './cluster-state.js';
import { isRecordOnDisk } from './durable.js';

export function decideWhetherToOutlastDisk(
  context: MembershipContextWithoutActions,
  coordinator: CoordinatorState,
  work: () => CoordinatorWork,
): void {
  if (!isRecordOnDisk(context.state)) coordinator.outlastsDisk = mayOutlastOwnDisk(context, coordinator, work);
  else if (coordinator.outlastsDisk !== undefined) delete coordinator.outlastsDisk;
}

/** A refusal holds until the write ends, because the placement stage wants no change from a node that cannot store it. */
function mayOutlastOwnDisk(
  context: MembershipContextWithoutActions,
  { outlastsDisk = true }: CoordinatorState,
  work: () => CoordinatorWork,
): boolean {
  const { state } = context;
  const stored = state.durable?.document;
  const { document: clusterState } = state.record;
  if (!stored || !clusterState || !runsAnyPackage(context)) return false;
  // The first cluster state of a term is the condition for every lease (rule E9).
  if (stored.version.term !== clusterState.version.term) return false;
  if (!couldBeReplaced(context, clusterState)) return true;
  return (
    outlastsDisk && !state.departure.isLeaving && work() !== 'pending' && haveSameAssignments(stored, clusterState)
  );
}

/** This node cannot vote for a successor, because it cannot store the vote. */
function couldBeReplaced(context: MembershipContextWithoutActions, clusterState: ClusterState): boolean {
  const { env, state } = context;
  if (state.kind === 'solo') return Object.values(state.peers).some(({ health }) => health === 'alive');
  return reachesMajority(context, clusterState, [env.self.name]);
}

function haveSameAssignments(stored: ClusterState, proposed: ClusterState): boolean {
  if (stored.digest !== proposed.digest) return false;
  return Object.entries(proposed.placements).every(([name, { node, state, epoch }]) => {
    const before = stored.placements[name];
    return before?.node === node && before.state === state && compareVersions(before.epoch, epoch) === 0;
  });
}
