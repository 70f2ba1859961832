/**
 * Implements the election of the coordinator: campaigning, pre-votes, votes and winning (rules E1 to E13).
 *
 * It is Raft's election, with two additions for leases. A voter refuses to vote shortly after it has heard from a
 * coordinator (`heardAt`). Each vote also says when the voter last answered one (`answeredAt`). A coordinator can grant
 * leases only for a limited time after a majority has answered it (`majorityLeaseEnd`), so the winner computes from the
 * latest such answer when all older leases have expired.
 *
 * A node is `unleased` while it is the only voter, and so keeps its gate open without a lease. Nobody may replace it then.
 */
import type { VoteRequestMessage, VoteReplyMessage } from '../../wire/membership-message.js';
import type { Ms } from '../../input.js';
import { wouldArbiterGrantVote, arbiterVoterKey } from '../arbiter/arbiter.js';
import { votersAwaitedAfterBoot } from './boot.js';
import { termOfNextElection, yieldsToForcedPeer } from './histories.js';
import { maxLeaseExpiryMs } from '../leases/lease-config.js';
import { becomeCoordinator } from '../replication/coordinator.js';
import { compareVersions, type ClusterState, type Voter } from '../replication/cluster-state.js';
import { updateDurableRecord, isRecordOnDisk } from '../replication/durable.js';
import { becomeFollower, followHigherTerm, majorityLeaseEnd } from './role.js';
import { isQuorum } from '../voters/quorum.js';
import { enqueueMessage } from '../replication/outbox.js';
import {
  randomBetween,
  otherNodeNames,
  minElectionTimeoutMs,
  selfVoterKey,
  selfVoter,
  clusterStateVersionInRecord,
  voterKey,
  type CandidateState,
  type MembershipState,
  type VoterKey,
  type MembershipContext,
  type MembershipContextWithoutActions,
} from '../state.js';
import { awaitsTermsAfterRollback, mustNotCampaignAfterRollback } from './rollback.js';
import {
  resetElectionTimer,
  isElectionDue,
  scheduleElectionRetry,
  postponeElectionUntil,
  bringElectionForwardTo,
} from './election-timer.js';

const RETRY_BACKOFF_FACTOR = 1.5;

/**
 * Rule E2: starts a pre-vote if the election timeout has expired. A node does not campaign if it has no cluster state,
 * if its record is not on disk yet, or if it `mustNotLead`: it is a clone of another machine, has been removed from the
 * configuration, or has been restored from a snapshot.
 */
export function campaignIfDue(context: MembershipContextWithoutActions, mustNotLead: boolean): void {
  const { state, now } = context;
  if (!isElectionDue(context) || state.election.role === 'coordinator') return;
  scheduleElectionRetry(context, retryMs(context));
  const { document } = state.record;
  if (document === null || !isRecordOnDisk(state) || mustNotLead) return;
  // A node that ran with `quorum: none` may have been one side of a split brain, and only an operator knows which side
  // is right.
  if (document.alone === true) return;
  if (isWaitingForPeersAfterBoot(context, document) || votersAwaitedAfterBoot(context, document).length > 0) return;
  if (mustNotCampaignAfterRollback(context) || yieldsToForcedPeer(context, document)) return;
  state.tries++;
  const round = ++state.sequence;
  const candidacy = undecidedCandidacy(state);
  const yes = { [selfVoterKey(context)]: true } as const;
  state.election = { role: 'pre-candidate', round, since: now, yes, ...(candidacy && { candidacy }) };
  requestVotes(context, { pre: true, term: termOfNextElection(context, document), round });
}

/** Returns the candidacy whose votes may still arrive, even if the next pre-vote has begun. */
function undecidedCandidacy({ election }: MembershipState): CandidateState | undefined {
  if (election.role === 'candidate') return election;
  return election.role === 'pre-candidate' ? election.candidacy : undefined;
}

/**
 * Returns the delay between election attempts. It grows with each failure, so that a candidate has time to win even
 * with slow disks and machines.
 */
function retryMs({ env, state }: MembershipContextWithoutActions): Ms {
  const shortest = minElectionTimeoutMs(env);
  const longest = Math.max(shortest, env.cluster.timing.nodeTimeoutMs);
  return Math.min(shortest * RETRY_BACKOFF_FACTOR ** state.tries, longest);
}

/**
 * Rule E10: returns whether this node is still waiting for its peers to appear after the host has booted, before it
 * uses the arbiter in their place.
 */
export function isWaitingForPeersAfterBoot(context: MembershipContextWithoutActions, document: ClusterState): boolean {
  const { state, now } = context;
  if (now >= state.patientUntil || state.arbiter === null) return false;
  const self = selfVoterKey(context);
  const present = (voter: VoterKey): boolean =>
    voter === self ||
    Object.entries(state.peers).some(
      ([name, { health, header }]) =>
        health === 'alive' && header !== null && voter === voterKey({ name, storageId: header.storageId }),
    );
  return !isQuorum(document.voters, present);
}

function requestVotes(
  { env, state }: MembershipContextWithoutActions,
  { pre, term, round }: Pick<VoteRequestMessage, 'pre' | 'term' | 'round'>,
): void {
  const version = clusterStateVersionInRecord(state.record);
  const { storageId } = state.record;
  for (const node of otherNodeNames(env))
    enqueueMessage(state, node, { kind: 'ask', pre, term, version, storageId, round });
}

function isUpToDate(state: MembershipState, version: VoteRequestMessage['version']): boolean {
  return compareVersions(version, clusterStateVersionInRecord(state.record)) >= 0;
}

/** Returns whether a coordinator is active, as far as this voter knows. */
function hasActiveCoordinator({ env, state, now }: MembershipContextWithoutActions): boolean {
  // Rule O4: another coordinator would rely on a lease that does not bind this node's gate.
  if (state.unleased !== undefined) return true;
  if (now - state.heardAt < minElectionTimeoutMs(env)) return true;
  return state.election.role === 'coordinator' && now < majorityLeaseEnd(env, state, state.election);
}

export function handleVoteRequest(context: MembershipContext, node: string, message: VoteRequestMessage): void {
  const { state, now } = context;
  if (awaitsTermsAfterRollback(context)) return;
  if (message.pre) return handlePreVoteRequest(context, node, message);
  const { term, version, storageId, round } = message;
  const candidate: Voter = { name: node, storageId };
  const isCandidate = (voted: Voter | null): boolean => voted !== null && voterKey(voted) === voterKey(candidate);
  const reply = (yes: boolean): void =>
    enqueueMessage(state, node, {
      kind: 'reply',
      pre: false,
      yes,
      term: state.record.term,
      storageId: state.record.storageId,
      round,
      ageMs: now - state.answeredAt,
    });
  if (term < state.record.term || (term === state.record.term && !isCandidate(state.record.votedFor)))
    return reply(false);
  // Rule E5: while a coordinator is active, the request is refused without adopting its term. Rule P2: a voter without
  // state does not vote.
  if (hasActiveCoordinator(context) || state.record.document === null) return;
  if (!isUpToDate(state, version)) return followHigherTerm(context, term);
  // One write stores both the term and the vote, because the candidate waits for it.
  if (term > state.record.term) {
    becomeFollower(context);
    updateDurableRecord(context, { term, votedFor: candidate });
  }
  resetElectionTimer(context);
  reply(true);
}

/** Rule E4: answers a pre-vote request without changing any durable state. */
function handlePreVoteRequest(
  context: MembershipContextWithoutActions,
  node: string,
  message: VoteRequestMessage,
): void {
  const { env, state, now } = context;
  const { term, version, round } = message;
  // Rule D3: the reply would wait for the disk, and could then disturb the election that this node is storing.
  if (!isRecordOnDisk(state)) return;
  const { heartbeatMs } = env.cluster.timing;
  const { election } = state;
  let yes =
    term > state.record.term &&
    !hasActiveCoordinator(context) &&
    state.record.document !== null &&
    isUpToDate(state, version);
  if (yes && election.role === 'pre-candidate' && now - election.since < heartbeatMs / 2) {
    // Both nodes have just begun to campaign. The newer cluster state wins, and then the name that sorts first.
    const order = compareVersions(version, clusterStateVersionInRecord(state.record));
    const hasPrecedence = order < 0 || (order === 0 && node > env.self.name);
    if (hasPrecedence) yes = false;
    else state.election = { role: 'follower' };
  }
  if (yes) postponeElectionUntil(state, now + randomBetween(env, 0.5, 1) * minElectionTimeoutMs(env));
  const { record } = state;
  enqueueMessage(state, node, {
    kind: 'reply',
    pre: true,
    yes,
    term: record.term,
    storageId: record.storageId,
    round,
    ageMs: now - state.answeredAt,
  });
}

export function handleVoteReply(context: MembershipContext, node: string, message: VoteReplyMessage): void {
  const { env, state, now } = context;
  const { pre, yes, term, storageId, round, ageMs } = message;
  if (term > state.record.term) return followHigherTerm(context, term);
  const { election } = state;
  const voter = voterKey({ name: node, storageId });
  const answeredCoordinatorAt = now - ageMs;
  if (pre) {
    if (yes && election.role === 'pre-candidate' && round === election.round) election.yes[voter] = true;
    if (!yes && round > 0 && answeredCoordinatorAt > state.heardAt + minElectionTimeoutMs(env))
      state.peerAnsweredCoordinatorAt = answeredCoordinatorAt;
    return;
  }
  const candidacy = undecidedCandidacy(state);
  if (!yes || candidacy === undefined || term !== state.record.term) return;
  candidacy.votes[voter] = Math.max(candidacy.votes[voter] ?? answeredCoordinatorAt, answeredCoordinatorAt);
  state.election = candidacy;
}

/**
 * Counts the votes of the current round. With a quorum, a pre-candidate becomes a candidate and a candidate becomes the
 * coordinator.
 */
export function tallyVotes(context: MembershipContext): void {
  const { env, state, now } = context;
  const { election } = state;
  const { document } = state.record;
  if (document === null) return;
  if (election.role === 'pre-candidate') {
    const arbiter = wouldArbiterGrantVote(context) ? arbiterVoterKey(state) : null;
    if (!isQuorum(document.voters, (voter) => election.yes[voter] === true || voter === arbiter)) return;
    const term = termOfNextElection(context, document);
    updateDurableRecord(context, { term, votedFor: selfVoter(context) });
    state.election = { role: 'candidate', since: now, votes: {}, askedArbiter: false };
    requestVotes(context, { pre: false, term, round: ++state.sequence });
  } else if (election.role === 'candidate') {
    const own = selfVoterKey(context);
    if (isRecordOnDisk(state)) election.votes[own] = state.answeredAt;
    if (election.votes[own] === undefined) return;
    if (!isQuorum(document.voters, (voter) => election.votes[voter] !== undefined)) return;
    // Compute when the previous coordinator's leases expire from the latest contact with it that any voter reports
    // (rule E8). Use all votes and not only a quorum, because it is unknown which voter that coordinator relied on.
    const newest = Math.max(...Object.values(election.votes));
    becomeCoordinator(context, newest + maxLeaseExpiryMs(env, document));
  }
}

/**
 * Handles a coordinator's announcement that it is stopping. The voters then need not wait for its silence, and may
 * elect another immediately.
 */
export function handleCoordinatorDeparture(context: MembershipContextWithoutActions, node: string): void {
  const { env, state, now } = context;
  if (state.coordinator !== node || state.election.role === 'coordinator') return;
  state.heardAt = Math.min(state.heardAt, now - minElectionTimeoutMs(env));
  bringElectionForwardTo(state, now + randomBetween(env, 0, 0.25) * minElectionTimeoutMs(env));
  if (state.election.role !== 'follower') becomeFollower(context);
}
