/**
 * Keeps a node that has booted from relying on its own vote alone, or on voters that have shrunk to a minority (rule
 * E11). While it was off, an operator may have forced the other nodes to run without it.
 *
 * A boot empties the run directory, and a restart of the daemon does not. The mark in that directory lets a restarted
 * daemon continue the wait of its predecessor, and remain a newcomer (rule O9).
 */

import { hasVotingArbiter } from '../../../base/configured/arbiter-location.js';
import type { Ms } from '../../../base/time.js';
import type { Input } from '../../input.js';
import { renewAndGetLeaseEnd } from '../leases/lease.js';
import { ARBITER_VOTER_NAME, type ClusterState } from '../replication/cluster-state.js';
import { selfVoterKey, type MembershipContext, type MembershipContextWithoutActions } from '../state.js';
import { isQuorum } from '../voters/quorum.js';
import { isArbiterReached } from '../voters/reachable-voters.js';
import { eligibleNodeNames } from '../voters/voters.js';
import { startedAsNewcomer, machineRolledBack, hostBooted, joinedCluster, newcomerMetPeer } from './boot-state.js';
import { nodesForcedWithoutThisNode } from './histories.js';

/** The content of `boot.json` in the run directory. */
interface BootMark {
  format: 1;
  /** Whether this node has had a lease, or an operator has forced it, since its host booted. */
  hasJoined: boolean;
  wasRolledBack?: true;
  /** While this node is a newcomer, the host's uptime when its first daemon started. */
  newcomerSinceUptimeMs?: Ms;
}

export function saveBootMark({ state, out }: MembershipContext, hasJoined: boolean): void {
  const { newcomer, wasRolledBack } = state.boot;
  const boot: BootMark = { format: 1, hasJoined, ...(newcomer && { newcomerSinceUptimeMs: newcomer.sinceUptimeMs }) };
  if (wasRolledBack) boot.wasRolledBack = true;
  out.push({ kind: 'persist', record: { boot } });
}

export function detectBoot(
  context: MembershipContext,
  { bootMark, run, hostUpMs }: Extract<Input, { kind: 'started' }>,
): void {
  const { state, now } = context;
  if (bootMark === undefined) return;
  const mark: Partial<BootMark> | null = bootMark;
  const sinceUptimeMs = mark === null && run === null ? hostUpMs : mark?.newcomerSinceUptimeMs;
  if (state.kind === 'solo' && typeof sinceUptimeMs === 'number') {
    startedAsNewcomer(state.boot, sinceUptimeMs, hostUpMs, now);
  }
  // Versions before 0.5.0 leave no mark, but their other records show that they have run since the boot.
  if (mark === null ? run !== null : mark.hasJoined === true) return;
  if (mark?.wasRolledBack === true) machineRolledBack(state.boot);
  else hostBooted(state.boot);
  if (mark === null) saveBootMark(context, false);
}

export function endBootWait(context: MembershipContext): void {
  if (!context.state.boot.hasBooted) return;
  joinedCluster(context.state.boot);
  saveBootMark(context, true);
}

export function endNewcomerStatus(context: MembershipContext): void {
  if (context.state.boot.newcomer === undefined) return;
  newcomerMetPeer(context.state.boot);
  saveBootMark(context, !context.state.boot.hasBooted);
}

export function endBootWaitIfLeased(context: MembershipContext): void {
  if (context.state.boot.hasBooted && renewAndGetLeaseEnd(context) !== null) endBootWait(context);
}

/**
 * Rule E11: returns the configured voters for which this node waits before it campaigns. The list is empty if it need
 * not wait.
 */
export function votersAwaitedAfterBoot(context: MembershipContextWithoutActions, clusterState: ClusterState): string[] {
  const { env, state } = context;
  if (!state.boot.hasBooted || env.cluster.nodes.length === 1) return [];
  const forced = nodesForcedWithoutThisNode(context, clusterState);
  if (forced.length > 0) return forced;
  const configured = [
    ...eligibleNodeNames(env, clusterState),
    ...(hasVotingArbiter(env.cluster) ? [ARBITER_VOTER_NAME] : []),
  ];
  const unheard = configured.filter((name) => !isHeard(context, name));
  const isOnlyVoter = isQuorum(clusterState.voters, (voter) => voter === selfVoterKey(context));
  // Half is enough if others vote too, so that two nodes of three can start while their arbiter is down.
  const isEnough = 2 * unheard.length < configured.length + (isOnlyVoter ? 0 : 1);
  return isEnough ? [] : unheard;
}

function isHeard({ env, state }: MembershipContextWithoutActions, name: string): boolean {
  if (name === ARBITER_VOTER_NAME) return isArbiterReached(state);
  const peer = state.peers[name];
  return name === env.self.name || (peer?.health === 'alive' && peer.header !== null);
}
