/**
 * Keeps the histories that a forced start leaves behind in separate terms (rule E12), and separates those that already
 * share one (rule E13).
 */

import { firstTermOfNewRange } from '../../../base/configured/term-ranges.js';
import { isDeepEqual } from '../../../base/equality.js';
import type { Ms } from '../../../base/time.js';
import { compareVersions, isAfterForce, type ClusterState } from '../replication/cluster-state.js';
import type { CoordinatorState, MembershipContext, MembershipContextWithoutActions } from '../state.js';
import { scheduleElectionAt } from './campaign.js';
import { forgetRivalCoordinator, noteRivalCoordinator } from './rival.js';
import { followHigherTerm } from './role.js';

/** The time, in units of `nodeTimeout`, in which the node whose history should win gets itself elected. */
const HEAD_START_TIMEOUTS = 3;
/** The alarm outlasts the conflict, so that an operator sees it. */
const ALARM_MS: Ms = 60_000;

/** A newer cluster state on the arbiter needs no such test, because this node adopts it (rule A1). */
export function nodesForcedWithoutThisNode(
  { state }: MembershipContextWithoutActions,
  { version }: ClusterState,
): string[] {
  return Object.entries(state.peers).flatMap(([name, { header }]) =>
    header !== null && isAfterForce(header.version, version) ? name : [],
  );
}

/** Returns whether this node has adopted a term of another history, but not its cluster state. */
function isInForeignTerm({ state }: MembershipContextWithoutActions, { version }: ClusterState): boolean {
  return isAfterForce({ term: state.record.term, revision: 0 }, version);
}

function nextOwnRange({ env, state }: MembershipContextWithoutActions): number {
  return firstTermOfNewRange(env.cluster, env.self.name, state.record.term);
}

/** Rule E12: returns the term in which this node campaigns. */
export function termOfNextElection(context: MembershipContextWithoutActions, clusterState: ClusterState): number {
  return isInForeignTerm(context, clusterState) ? nextOwnRange(context) : context.state.record.term + 1;
}

/** Rule E12: returns whether a peer with a later forced state has just come online, which an election would overrule. */
export function yieldsToForcedPeer(context: MembershipContextWithoutActions, clusterState: ClusterState): boolean {
  const { env, state, now } = context;
  if (!isInForeignTerm(context, clusterState)) return false;
  return nodesForcedWithoutThisNode(context, clusterState).some((node) => {
    const { health, aliveAt } = state.peers[node]!;
    const isOnline = health === 'alive' || health === 'suspect';
    return isOnline && now < aliveAt + HEAD_START_TIMEOUTS * env.cluster.timing.nodeTimeoutMs;
  });
}

/** Rule E13: ends this coordinator's term, in which the node has sent an append too. */
export function handleRivalCoordinator(context: MembershipContext, coordinator: CoordinatorState, node: string): void {
  const { env, state, now } = context;
  // An append that was sent before the role was passed on can arrive afterward (rule H2).
  const mayBeLate =
    coordinator.inheritedLeaseEnd !== undefined && now < coordinator.since + env.cluster.timing.nodeTimeoutMs;
  if (state.kind !== 'voting' || mayBeLate || state.peers[node]?.header?.role !== 'coordinator') return;
  noteRivalCoordinator(context, { peer: node, term: state.record.term });
  followHigherTerm(context, nextOwnRange(context));
}

export function clearRivalAlarmIfDue(context: MembershipContext): void {
  const { rivalSince } = context.state.campaign;
  if (rivalSince !== undefined && context.now >= rivalSince + ALARM_MS) forgetRivalCoordinator(context);
}

/**
 * Rule E13: ends the term if the first cluster state that a coordinator offers to this daemon cannot replace a stored
 * one with other voters. The coordinator is then elected again, in a term whose cluster state does replace it.
 */
export function endTermIfRecordDiverges(context: MembershipContext, offered: ClusterState | null): void {
  const { env, state, now } = context;
  const { document: clusterState, term } = state.record;
  if (state.kind !== 'voting' || offered === null || clusterState === null) return;
  if (offered.version.term !== term || compareVersions(offered.version, clusterState.version) > 0) return;
  if (isDeepEqual(offered.voters, clusterState.voters)) return;
  followHigherTerm(context, nextOwnRange(context));
  scheduleElectionAt(state.campaign, now + HEAD_START_TIMEOUTS * env.cluster.timing.nodeTimeoutMs);
}
