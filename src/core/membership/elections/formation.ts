/** Forms a new cluster, and lets an operator force a cluster to run without its majority (rule P3). */

import { hasVotingArbiter } from '../../../base/configured/arbiter-location.js';
import { firstTermOfNewRange, TERMS_PER_RANGE, TERMS_PER_SECOND } from '../../../base/configured/term-ranges.js';
import { NEVER } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Cause } from '../../reporting/cause.js';
import { arbiterVoterKey, initializeArbiter, canArbiterVote } from '../arbiter/arbiter.js';
import { localConfigDigestAndLeaseExpiry } from '../leases/lease-config.js';
import { adoptClusterState } from '../replication/adoption.js';
import {
  ARBITER_VOTER_NAME,
  compareVersions,
  formatStateVersion,
  type ClusterState,
  type OperatorOverrides,
  type StateVersion,
  type Voter,
} from '../replication/cluster-state.js';
import { isRecordOnDisk } from '../replication/durable.js';
import { inlineOrChunkClusterState } from '../replication/outbox.js';
import {
  otherNodeNames,
  packageNames,
  selfVoter,
  clusterStateVersionInRecord,
  voterKey,
  type VoterKey,
  type MembershipContext,
  type MembershipContextWithoutActions,
} from '../state.js';
import { isQuorum } from '../voters/quorum.js';
import { endBootWait, votersAwaitedAfterBoot } from './boot.js';
import { bringElectionForwardTo, sentFoundingState, endStartWait } from './campaign.js';
import { becomeFollower, majorityLeaseEnd } from './role.js';

const NO_ORDERS: OperatorOverrides = { clusterHalted: false, haltedNodes: [], removedNodes: [], packages: {} };

/**
 * Returns the nodes that prevent a new cluster from being formed, because they are absent or already have a cluster
 * state.
 */
export function nodesBlockingFormation({ env, state }: MembershipContextWithoutActions): string[] {
  return otherNodeNames(env).filter((node) => {
    const { health, header } = state.peers[node] ?? {};
    return health !== 'alive' || !header || header.version.term >= 0;
  });
}

export function initialClusterState(env: NodeEnvironment, version: StateVersion, voters: Voter[]): ClusterState {
  const nowhere = { node: null, epoch: version, state: 'run' as const };
  const placements = Object.fromEntries(packageNames(env).map((name) => [name, nowhere]));
  return {
    version,
    voters: { next: voters },
    placements,
    orders: NO_ORDERS,
    ...localConfigDigestAndLeaseExpiry(env),
  };
}

/** Forms the cluster if this node has the lowest name, every node is present and has no state, and the arbiter is empty. */
export function formClusterIfAllPresent(context: MembershipContext): void {
  const { env, state, now } = context;
  if (state.record.document !== null || !isRecordOnDisk(state)) return;
  if (otherNodeNames(env).some((node) => node < env.self.name) || nodesBlockingFormation(context).length > 0) return;
  const voters = presentVoters(context);
  const { arbiter } = state;
  if (arbiter === null) {
    adoptClusterState(context, initialClusterState(env, { term: 0, revision: 0 }, voters));
    return logClusterFormed(context, 'all-present');
  }
  if (!arbiter.missing || arbiter.question !== null || now < arbiter.pauseUntil) return;
  const first = (storageId: string): ClusterState =>
    initialClusterState(
      env,
      { term: 0, revision: 0 },
      hasVotingArbiter(env.cluster) ? [...voters, { name: ARBITER_VOTER_NAME, storageId }] : voters,
    );
  // Write the first cluster state to the arbiter. This node then adopts it from the arbiter's answer, like every other
  // node that reads it.
  initializeArbiter(context, arbiter, first, { for: 'formation' });
}

export function logClusterFormed({ env, state, now, out }: MembershipContext, cause: Cause): void {
  const { document: clusterState } = state.record;
  const voters = clusterState?.voters.next.map(({ name }) => name) ?? [];
  const evidence = {
    version: formatStateVersion(clusterStateVersionInRecord(state.record)),
    voters,
    by: env.self.name,
  };
  out.push({ kind: 'journal', entry: { at: now, event: 'formed', cause, evidence } });
  bringElectionForwardTo(state.campaign, now + env.cluster.timing.heartbeatMs);
}

/** Returns the eligible voters that are present: this node and the live peers that have not been removed. */
function presentVoters(context: MembershipContextWithoutActions): Voter[] {
  const { env, state } = context;
  const removed = state.record.document?.orders.removedNodes ?? [];
  const peers = otherNodeNames(env).flatMap((name) => {
    const { health, header } = state.peers[name] ?? {};
    return health === 'alive' && header ? [{ name, storageId: header.storageId }] : [];
  });
  return [selfVoter(context), ...peers.filter(({ name }) => !removed.includes(name))].sort((a, b) =>
    a.name < b.name ? -1 : 1,
  );
}

/**
 * Sends the first cluster state to its voters that have no state yet. Every node that has it does so until there is a
 * coordinator.
 */
export function distributeInitialState({ env, state, now }: MembershipContextWithoutActions): void {
  const clusterState = state.durable?.document;
  if (
    !clusterState ||
    clusterState.version.revision !== 0 ||
    state.election.role === 'coordinator' ||
    !isRecordOnDisk(state)
  ) {
    return;
  }
  if (now < state.campaign.resendFoundingAt) return;
  const { heartbeatMs } = env.cluster.timing;
  for (const { name, storageId } of clusterState.voters.next) {
    const { health, header } = state.peers[name] ?? {};
    if (health !== 'alive' || header?.storageId !== storageId || header.version.term >= 0) continue;
    inlineOrChunkClusterState(state, name, clusterState, { isFounding: true, term: state.record.term });
    sentFoundingState(state.campaign, heartbeatMs, now);
  }
}

/**
 * If enough voters are present but there is no coordinator after this many `nodeTimeout` periods, the election counts
 * as stuck.
 */
const UNELECTED_TIMEOUTS = 10;

/** Returns the reason why the cluster may not be force-started now, or null if it may. */
export function whyForceStartIsRefused({ env, state, now }: MembershipContextWithoutActions): string | null {
  const { nodeTimeoutMs } = env.cluster.timing;
  const { election } = state;
  const { coordinator, coordinatorHeardAt } = state.contact;
  const hasCoordinator =
    election.role !== 'coordinator' && now - (coordinator === null ? NEVER : coordinatorHeardAt) < nodeTimeoutMs;
  if (hasCoordinator || (election.role === 'coordinator' && now < majorityLeaseEnd(env, state, election))) {
    return `--force is not needed: the cluster has a quorum, and ${coordinator ?? env.self.name} is its coordinator`;
  }
  if (!isRecordOnDisk(state)) {
    return 'the state directory cannot be written. Free some space or repair the file system first';
  }
  const newer = otherNodeNames(env).find((name) => {
    const { health, header } = state.peers[name] ?? {};
    return (
      health === 'alive' && header && compareVersions(header.version, clusterStateVersionInRecord(state.record)) > 0
    );
  });
  return newer === undefined
    ? null
    : `${newer} has a newer cluster state than this node. Run the command on ${newer} instead`;
}

/** Returns the cluster state without the marks of `quorum: none`. */
export function withQuorum(clusterState: ClusterState): ClusterState {
  const content = { ...clusterState };
  delete content.alone;
  delete content.toQuorum;
  return content;
}

/** Rule P5: returns the term of a forced state that replaces one with this revision number. */
function forcedTerm(env: NodeEnvironment, knownTerm: number, revision: number, unixMs: number | undefined): number {
  // A recording without the time must replay as it ran.
  if (unixMs === undefined) return knownTerm + TERMS_PER_RANGE;
  // The revision starts again at 0, so the term makes up for it in the metric of routes (`metricOfEpoch`).
  return firstTermOfNewRange(env.cluster, env.self.name, knownTerm + revision * TERMS_PER_SECOND, unixMs);
}

/**
 * Rule P3: forces a cluster state whose term is above all known terms and whose voters are the ones present. Returns
 * the reason for a refusal, or null.
 */
export function forceClusterState(context: MembershipContext, unixMs: number | undefined): string | null {
  const { env, state, now } = context;
  const refusal = whyForceStartIsRefused(context);
  if (refusal !== null) return refusal;
  const { nodeTimeoutMs } = env.cluster.timing;
  const stored = state.record.document;
  const awaitedVoters = stored !== null && votersAwaitedAfterBoot(context, stored).length > 0;
  const wasHeldBack = now < state.campaign.startWaitEndsAt || awaitedVoters;
  const hasWaited = !wasHeldBack && now - state.lastStep.quorumMissedAt >= UNELECTED_TIMEOUTS * nodeTimeoutMs;
  endStartWait(state.campaign, now);
  endBootWait(context);
  const voters = presentVoters(context);
  const arbiter = arbiterVoterKey(state);
  const hasArbiter = arbiter !== null && now - state.arbiter!.answeredAt < 2 * nodeTimeoutMs && canArbiterVote(state);
  if (hasArbiter && hasVotingArbiter(env.cluster)) {
    voters.push({ name: ARBITER_VOTER_NAME, storageId: state.arbiter!.seen!.record.storageId });
  }
  // A node that has lost its state continues from the arbiter's copy.
  const clusterState = stored ?? state.arbiter?.seen?.record.document ?? null;
  const present = voters.map(voterKey);
  bringElectionForwardTo(state.campaign, now);
  const isPresent = (voter: VoterKey): boolean => present.includes(voter);
  // The awaited voters may have been forced earlier (rule E11), and this force must outrank that one.
  if (
    clusterState !== null &&
    clusterState.alone !== true &&
    !awaitedVoters &&
    isQuorum(clusterState.voters, isPresent)
  ) {
    const names = voters
      .map(({ name }) => name)
      .filter((name) => name !== env.self.name && name !== ARBITER_VOTER_NAME);
    return hasWaited && names.length > 0
      ? `no coordinator was elected although this node can reach ${names.join(', ')}. Run baton status there to see whether the state directory is writable, or stop batond there and repeat this command`
      : null;
  }
  const terms = Object.values(state.peers).map(({ header }) => header?.term ?? 0);
  const knownTerm = Math.max(state.record.term, state.arbiter?.seen?.record.term ?? 0, ...terms);
  const version = { term: forcedTerm(env, knownTerm, clusterState?.version.revision ?? 0, unixMs), revision: 0 };
  if (state.election.role !== 'follower') becomeFollower(context);
  adoptClusterState(
    context,
    clusterState === null
      ? initialClusterState(env, version, voters)
      : { ...withQuorum(clusterState), version, voters: { next: voters }, lentVoters: undefined },
  );
  logClusterFormed(context, 'forced');
  return null;
}
