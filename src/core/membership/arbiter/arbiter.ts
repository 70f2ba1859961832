/**
 * Operates the arbiter, a passive voter that has storage but no clock or logic of its own, so the nodes act on its
 * behalf. Only one request is awaited at a time. An unanswered request counts for nothing, and the key is then read
 * again.
 */

import { FAR_FUTURE, NEVER, type Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Input } from '../../input.js';
import { resetElectionTimer, postponeElectionUntil, bringElectionForwardTo } from '../elections/campaign.js';
import { followHigherTerm } from '../elections/role.js';
import { minElectionTimeoutMs } from '../elections/timeouts.js';
import { adoptClusterState } from '../replication/adoption.js';
import { ARBITER_VOTER_NAME, compareVersions, type ClusterState } from '../replication/cluster-state.js';
import { advanceCommit } from '../replication/commit.js';
import { ackReceived } from '../replication/coordinator-progress.js';
import { isRecordOnDisk, mayActAsCoordinator } from '../replication/durable.js';
import {
  randomHexWords,
  replyTimeoutMs,
  selfVoter,
  clusterStateVersionInRecord,
  voterKey,
  type PendingArbiterRequest,
  type ArbiterState,
  type CoordinatorState,
  type MembershipState,
  type VoterKey,
  type MembershipContext,
  type MembershipContextWithoutActions,
} from '../state.js';
import { isQuorum, isVoter } from '../voters/quorum.js';
import {
  arbiterTimeoutMs,
  hastenElection,
  isAckTooLateToServe,
  isArbiterSlow,
  isRacingOwnLease,
  isSlowArbiterDecisive,
  wasLastAnswerSlow,
  writePolicyForLatency,
} from './arbiter-latency.js';
import { snapshotArbiter, describeArbiterRollback } from './arbiter-memory.js';
import { hasSuspendedOffice, resumeOffice } from './arbiter-pause.js';
import {
  parseArbiterRecord,
  type ArbiterRecord,
  type ArbiterRequest,
  type ArbiterRegisterResponse,
} from './arbiter-record.js';
import { isArbiterUnusedByCoordinators } from './arbiter-yield.js';
import {
  diskReadToArbiterResponse,
  writeToRefreshOwnDiskBlock,
  initialDiskArbiterState,
  buildDiskWrite,
} from './disk-arbiter.js';

/**
 * The maximum interval between writes to the etcd arbiter. Without them, nobody would notice that writes fail until a
 * vote needs one.
 */
export const ARBITER_WRITE_INTERVAL_MAX_MS: Ms = 300_000;
/** A tie-breaker is tested more often, because it keeps no history, whereas etcd grows with each write. */
const TIE_BREAKER_WRITE_INTERVAL_MS: Ms = 60_000;

/** Returns whether the arbiter accepts writes. Two consecutive failed writes are taken as proof that it does not. */
export function canArbiterVote({ arbiter }: MembershipState): boolean {
  return arbiter === null || arbiter.lostWrites < 2;
}

export function initialArbiterState(env: NodeEnvironment): ArbiterState | null {
  const { quorum } = env.cluster;
  if (typeof quorum !== 'object' || quorum.arbiter === undefined) return null;
  return {
    disk: quorum.arbiter.kind === 'disk' ? initialDiskArbiterState() : null,
    trouble: null,
    question: null,
    askedAt: NEVER,
    answeredAt: NEVER,
    missed: 0,
    triedAt: NEVER,
    lostWrites: 0,
    failure: '',
    lostSince: FAR_FUTURE,
    pauseUntil: NEVER,
    seen: null,
    missing: false,
    storageId: null,
    memory: null,
    reach: 'well',
    sequence: 0,
  };
}

export function sendArbiterRequest(
  { env, now, out }: MembershipContext,
  arbiter: ArbiterState,
  request: ArbiterRequest,
  purpose: PendingArbiterRequest['purpose'],
): void {
  const id = ++arbiter.sequence;
  arbiter.question = { id, at: now, request, purpose };
  arbiter.askedAt = now;
  if (!isRead(request)) arbiter.triedAt = now;
  out.push({ kind: 'ask-arbiter', id, request, withinMs: arbiterTimeoutMs(env) });
}

function isRead({ ask }: ArbiterRequest): boolean {
  return ask === 'read' || ask === 'look';
}

/** Returns the arbiter's current identity as a voter, or null if it has not been read. */
export function arbiterVoterKey({ arbiter }: MembershipState): VoterKey | null {
  const seen = arbiter?.seen;
  return seen ? voterKey({ name: ARBITER_VOTER_NAME, storageId: seen.record.storageId }) : null;
}

function isUpToDate(state: MembershipState, { document: clusterState }: ArbiterRecord): boolean {
  return compareVersions(clusterStateVersionInRecord(state.record), clusterState.version) >= 0;
}

/**
 * Rule A4, as a pre-vote: returns whether no coordinator has written to the arbiter for the promise period, and its
 * cluster state is not newer than this node's.
 */
export function wouldArbiterGrantVote(context: MembershipContextWithoutActions): boolean {
  const { state } = context;
  const seen = state.arbiter?.seen;
  if (!seen || hasSuspendedOffice(context)) return false;
  // Rule A10: the vote is a compare-and-swap, so a read before it only avoids needless elections.
  if (!isRacingOwnLease(context) && needsAnotherRead(context, seen.since)) return false;
  return isArbiterUnusedByCoordinators(context, seen) && isUpToDate(state, seen.record);
}

function needsAnotherRead(context: MembershipContextWithoutActions, seenSince: Ms): boolean {
  const { env, state } = context;
  const arbiter = state.arbiter!;
  // A node that is cut off would begin terms that it cannot win, and depose the coordinator when it returns.
  if (arbiter.missed > 0 || arbiter.answeredAt < state.contact.silentSince + replyTimeoutMs(env)) return true;
  // Rule A9: a slow arbiter seems idle between two answers even while a coordinator writes, so two answers must agree.
  return isTieBreakerReadTooOld(context) || (wasLastAnswerSlow(env, arbiter) && arbiter.answeredAt <= seenSince);
}

/**
 * Rule A4: returns whether the tie-breaker has yet to answer a read that was sent after the election timeout. A
 * tie-breaker may be far away, so an earlier read can have missed the first write of a coordinator that lost only its
 * link to this node. Campaigning on that read would be safe, but would cause a needless failover.
 */
function isTieBreakerReadTooOld({ env, state }: MembershipContextWithoutActions): boolean {
  if (!hasTieBreaker(env)) return false;
  const { question, askedAt, answeredAt } = state.arbiter!;
  return (question === null ? askedAt : answeredAt) < state.contact.silentSince + minElectionTimeoutMs(env);
}

export function hasTieBreaker({ cluster: { quorum } }: NodeEnvironment): boolean {
  return typeof quorum === 'object' && quorum.arbiter?.kind === 'baton';
}

/** Returns the time at which a request is abandoned, because the driver has not even reported its timeout. */
function abandonAt(env: NodeEnvironment, { at }: PendingArbiterRequest): Ms {
  return at + arbiterTimeoutMs(env) + replyTimeoutMs(env);
}

/** Rule A9: returns whether a write may replace the outstanding request. A disk performs one request after the other. */
function mayOvertakeRead(context: MembershipContextWithoutActions, { question, seen, disk }: ArbiterState): boolean {
  return question?.request.ask === 'read' && seen !== null && disk === null && isArbiterSlow(context);
}

/** Sends the next arbiter request, if one is due. */
export function sendNextArbiterRequestIfDue(context: MembershipContext): void {
  const { env, state, now } = context;
  const { arbiter, election } = state;
  if (arbiter === null) return;
  countVoteAsAck(context, arbiter);
  noteChange(context, arbiter);
  hastenElection(context);
  if (arbiter.question !== null && now >= abandonAt(env, arbiter.question)) {
    arbiter.question = null;
    arbiter.missed++;
  }
  if (arbiter.question !== null && !mayOvertakeRead(context, arbiter)) return;
  if (election.role === 'candidate' && requestVote(context, election, arbiter)) return;
  if (election.role === 'coordinator' && requestAck(context, election, arbiter)) return;
  if (arbiter.question !== null) return;
  const amended = now < arbiter.pauseUntil ? null : writeToRefreshOwnDiskBlock(context, arbiter);
  if (amended !== null) sendArbiterRequest(context, arbiter, amended, { for: 'look' });
  else if (now >= nextReadAt(context, arbiter)) readArbiter(context, arbiter);
}

function noteChange({ state, now }: MembershipContextWithoutActions, arbiter: ArbiterState): void {
  const { coordinator } = state.contact;
  const version = clusterStateVersionInRecord(state.record);
  const last = arbiter.lastChange;
  if (coordinator === null || (last?.coordinator === coordinator && compareVersions(last.version, version) === 0)) {
    return;
  }
  arbiter.lastChange = { at: now, coordinator, version };
}

function readArbiter(context: MembershipContext, arbiter: ArbiterState): void {
  sendArbiterRequest(context, arbiter, { ask: arbiter.disk === null ? 'read' : 'look' }, { for: 'look' });
}

/**
 * Rule A3: a candidate obtains the arbiter's vote by writing its term and name. Returns false if there is nothing to
 * request now.
 */
function requestVote(
  context: MembershipContext,
  election: Extract<MembershipState['election'], { role: 'candidate' }>,
  arbiter: ArbiterState,
): boolean {
  const { env, state, now } = context;
  const { term } = state.record;
  const self = selfVoter(context);
  const { seen } = arbiter;
  if (seen === null || election.askedArbiter || election.votes[voterKey(self)] === undefined) return false;
  if (seen.record.term >= term || !isUpToDate(state, seen.record)) return false;
  election.askedArbiter = true;
  const purpose = { for: 'vote', term, seenAt: seen.since, retryAt: state.campaign.electAt } as const;
  // Rule A9: another attempt would begin a new term, in which the answer no longer counts.
  postponeElectionUntil(state.campaign, now + arbiterTimeoutMs(env));
  const request: ArbiterRequest =
    arbiter.disk === null
      ? { ask: 'write', expect: seen.stamp, record: recordWithVote(context, seen.record) }
      : buildDiskWrite(context, arbiter.disk, 'candidate', state.record.document!);
  sendArbiterRequest(context, arbiter, request, purpose);
  return true;
}

/**
 * Rule A10: if the write elects this node, it also carries the cluster state that the node will write first (rule E9).
 * That state reaches the arbiter only together with the deciding vote, so no other node can write one in this term.
 */
function recordWithVote(context: MembershipContextWithoutActions, seen: ArbiterRecord): ArbiterRecord {
  const { term, document: clusterState } = context.state.record;
  const record = { ...seen, term, votedFor: selfVoter(context) };
  if (!isSlowArbiterDecisive(context)) return record;
  const version = { term, revision: clusterState!.version.revision + 1 };
  return { ...record, document: { ...clusterState!, version }, beat: seen.beat + 1 };
}

/** Rule A10: counts the vote that has just elected this node as the arbiter's first acknowledgment. */
function countVoteAsAck(context: MembershipContext, arbiter: ArbiterState): void {
  const { election } = context.state;
  const { ackedWithVoteAt, seen } = arbiter;
  if (ackedWithVoteAt === undefined) return;
  delete arbiter.ackedWithVoteAt;
  if (election.role !== 'coordinator' || seen === null) return;
  ackReceived(election, arbiterVoterKey(context.state)!, ackedWithVoteAt, seen.record.document.version);
  advanceCommit(context, election);
}

/**
 * Obtains the arbiter's acknowledgment of this coordinator by writing to the arbiter. The write is needed only if the
 * nodes' recent replies do not form a quorum, or the arbiter's cluster state is out of date (rule A2). A missing
 * arbiter key is recreated (rule A6).
 */
function requestAck(context: MembershipContext, coordinator: CoordinatorState, arbiter: ArbiterState): boolean {
  const { state, now } = context;
  const { document: clusterState, term } = state.record;
  // A node repairs its block on an arbiter disk from its own record, so the block must never be ahead of that record.
  const mayBeAhead = arbiter.disk === null && !arbiter.missing && mayActAsCoordinator(context);
  if (clusterState === null || !(isRecordOnDisk(state) || mayBeAhead) || now < arbiter.pauseUntil) return false;
  if (arbiter.missing) {
    initializeArbiter(context, arbiter, () => clusterState, { for: 'look' });
    return true;
  }
  const { seen } = arbiter;
  if (seen === null) {
    readArbiter(context, arbiter);
    return true;
  }
  if (!needsAck(context, coordinator)) return false;
  if (arbiter.disk !== null) {
    const request = buildDiskWrite(context, arbiter.disk, 'coordinator', clusterState);
    sendArbiterRequest(context, arbiter, request, { for: 'ack' });
    return true;
  }
  const { votedFor, beat, storageId } = seen.record;
  const record: ArbiterRecord = {
    storageId,
    term,
    votedFor: seen.record.term === term ? votedFor : null,
    document: clusterState,
    beat: beat + 1,
  };
  sendArbiterRequest(context, arbiter, { ask: 'write', expect: seen.stamp, record }, { for: 'ack' });
  return true;
}

function needsAck({ env, state, now }: MembershipContextWithoutActions, coordinator: CoordinatorState): boolean {
  const { document: clusterState, term } = state.record;
  const { seen, lostWrites, triedAt } = state.arbiter!;
  if (clusterState === null || !seen || seen.record.term > term) return false;
  if (compareVersions(seen.record.document.version, clusterState.version) < 0) return true;
  const isNode = (voter: VoterKey): boolean => !voter.startsWith(`${ARBITER_VOTER_NAME}/`);
  const arbiter = arbiterVoterKey(state);
  const own = arbiter === null ? undefined : coordinator.acked[arbiter];
  // The arbiter's last acknowledgment is still fresh, so the next one can wait for the next heartbeat.
  if (own !== undefined && now - own.sentAt < env.cluster.timing.heartbeatMs) return false;
  const testEveryMs =
    state.fitness.diskTest && hasTieBreaker(env) ? TIE_BREAKER_WRITE_INTERVAL_MS : ARBITER_WRITE_INTERVAL_MAX_MS;
  if (own !== undefined && now - own.sentAt >= testEveryMs) return true;
  if (lostWrites > 0 && now - triedAt >= env.cluster.timing.nodeTimeoutMs) return true;
  const { counts, freshMs } = writePolicyForLatency(env, state.arbiter!);
  return !isQuorum(
    clusterState.voters,
    (voter) => (counts === 'all' || isNode(voter)) && now - (coordinator.acked[voter]?.sentAt ?? NEVER) < freshMs,
  );
}

/**
 * Rule A6: writes the first cluster state to a blank arbiter. `of` returns the cluster state for the arbiter's new
 * storage ID.
 */
export function initializeArbiter(
  context: MembershipContext,
  arbiter: ArbiterState,
  of: (storageId: string) => ClusterState,
  purpose: PendingArbiterRequest['purpose'],
): void {
  const { env, state } = context;
  const { disk } = arbiter;
  if (disk !== null) {
    const role = state.election.role === 'coordinator' ? 'coordinator' : 'none';
    return sendArbiterRequest(context, arbiter, buildDiskWrite(context, disk, role, of(disk.storageId)), purpose);
  }
  const storageId = randomHexWords(env, 4);
  const record = { storageId, term: state.record.term, votedFor: null, document: of(storageId), beat: 0 };
  sendArbiterRequest(context, arbiter, { ask: 'create', record }, purpose);
}

/**
 * Rule A4: returns the time of the next read. The arbiter is read once per `nodeTimeout` in steady state, sooner after a
 * change, and as often as possible once the coordinator has been silent for 1.5 heartbeat intervals.
 */
function nextReadAt(context: MembershipContextWithoutActions, arbiter: ArbiterState): Ms {
  const { env, state } = context;
  const steadyStateAt = arbiter.askedAt + env.cluster.timing.nodeTimeoutMs;
  if (state.election.role === 'coordinator') return steadyStateAt;
  // With a slow arbiter, a read before the election timeout would only delay the request that counts.
  const eagerAt = isArbiterSlow(context)
    ? state.contact.silentSince + minElectionTimeoutMs(env)
    : Math.min(state.contact.silentSince + replyTimeoutMs(env), readAfterChangeAt(env, arbiter));
  return Math.min(steadyStateAt, Math.max(eagerAt, arbiter.pauseUntil));
}

/**
 * Rule A4: returns the time of the next read after a change, at doubling intervals. A write that this node first saw
 * after the coordinator had failed would count from then, and delay the failover by up to 1.5 heartbeat intervals.
 */
function readAfterChangeAt({ cluster }: NodeEnvironment, { lastChange, askedAt }: ArbiterState): Ms {
  if (lastChange === undefined) return FAR_FUTURE;
  return lastChange.at + Math.max(cluster.timing.heartbeatMs / 4, 2 * (askedAt - lastChange.at));
}

/** Returns the times at which an arbiter request may become due. */
export function arbiterDeadlines(context: MembershipContextWithoutActions): Ms[] {
  const { env, state } = context;
  const { arbiter, election } = state;
  if (arbiter === null) return [];
  const { question } = arbiter;
  if (question !== null && !mayOvertakeRead(context, arbiter)) return [abandonAt(env, question)];
  const deadlines = [question === null ? nextReadAt(context, arbiter) : abandonAt(env, question), arbiter.pauseUntil];
  if (election.role === 'coordinator') {
    const { freshMs } = writePolicyForLatency(env, arbiter);
    deadlines.push(...Object.values(election.acked).map(({ sentAt }) => sentAt + freshMs));
  }
  return deadlines;
}

/** Handles the arbiter's answer. Returns the request if it succeeded, and null otherwise. */
export function handleArbiterAnswer(
  context: MembershipContext,
  { id, answer: given }: Extract<Input, { kind: 'arbiter-answered' }>,
): PendingArbiterRequest | null {
  const { env, state, now } = context;
  const { arbiter } = state;
  const question = arbiter?.question;
  if (!arbiter || !question || question.id !== id) return null;
  arbiter.question = null;
  const answer = given.outcome === 'blocks' ? diskReadToArbiterResponse(context, arbiter, question, given) : given;
  const wasRead = isRead(question.request);
  if (question.purpose.for === 'vote' && state.election.role === 'candidate') {
    bringElectionForwardTo(state.campaign, question.purpose.retryAt ?? FAR_FUTURE);
  }
  // A request that has timed out has already waited longer than the pause.
  const pauseFrom = answer.outcome === 'unknown' ? question.at : now;
  if (answer.outcome !== 'done' || wasRead) arbiter.pauseUntil = pauseFrom + env.cluster.timing.heartbeatMs / 4;
  if (answer.outcome === 'unknown') {
    arbiter.missed++;
    arbiter.trouble = { why: answer.why ?? null, text: answer.text };
    if (!wasRead) {
      arbiter.lostWrites++;
      if (arbiter.lostWrites === 1) arbiter.unwritableSince = now;
      arbiter.failure = answer.text;
    }
    // The content of the etcd key is now unknown, because the failed write may have taken effect. A disk arbiter's
    // content stays known, because a write cannot affect the other nodes' blocks.
    if (!wasRead && arbiter.disk === null) arbiter.seen = null;
    return null;
  }
  const back =
    answer.outcome === 'missing' || arbiter.disk !== null ? null : describeArbiterRollback(arbiter.memory, answer);
  if (back !== null) {
    arbiter.missed++;
    arbiter.trouble = { why: 'stale', text: back };
    arbiter.seen = null;
    arbiter.pauseUntil = now + env.cluster.timing.heartbeatMs / 4;
    return null;
  }
  arbiter.answeredAt = now;
  arbiter.tookMs = now - question.at;
  arbiter.missed = 0;
  // Reset the count of failed writes only for an etcd arbiter, because reading a disk arbiter shows whether a write
  // arrived. A follower never needs to write to etcd, so a successful read resets its count too.
  const hasCoordinator =
    state.election.role !== 'coordinator' && now - state.contact.coordinatorHeardAt < env.cluster.timing.nodeTimeoutMs;
  if (arbiter.disk === null && (!wasRead || hasCoordinator)) arbiter.lostWrites = 0;
  arbiter.trouble = null;
  arbiter.missing = answer.outcome === 'missing';
  if (answer.outcome === 'missing') arbiter.seen = null;
  else if (!applyArbiterRecord(context, arbiter, answer, question)) return null;
  return answer.outcome === 'done' ? question : null;
}

/**
 * Returns whether this node may adopt the cluster state. A node without state adopts only one that lists it as a voter,
 * and so never one from an earlier cluster.
 */
export function mayAdoptClusterState(context: MembershipContextWithoutActions, { voters }: ClusterState): boolean {
  const { state } = context;
  return state.record.document !== null || isVoter(voters, selfVoter(context));
}

/**
 * Processes the record that the arbiter returned: notes when its content was first seen (rule A4), and adopts a higher
 * term or a newer cluster state from it (rules A1, A5). Returns false if the record is invalid.
 */
function applyArbiterRecord(
  context: MembershipContext,
  arbiter: ArbiterState,
  answer: Extract<ArbiterRegisterResponse, { outcome: 'done' | 'refused' }>,
  question: PendingArbiterRequest,
): boolean {
  const { state, now } = context;
  const record = parseArbiterRecord(answer.record);
  if (record === null) {
    arbiter.seen = null;
    return false;
  }
  arbiter.storageId = record.storageId;
  if (arbiter.disk === null) arbiter.memory = snapshotArbiter({ ...answer, record });
  const before = arbiter.seen;
  const isNew = before?.stamp.created !== answer.stamp.created || before.stamp.modified !== answer.stamp.modified;
  arbiter.seen = { stamp: answer.stamp, record, since: isNew ? now : before.since };
  if (isNew) {
    const isOwn = arbiter.disk === null && answer.outcome === 'done' && question.request.ask !== 'read';
    // Another node is coordinating through the arbiter, so postpone this node's election.
    if (
      !isOwn &&
      before?.record.term === record.term &&
      record.term >= state.record.term &&
      state.election.role !== 'coordinator'
    ) {
      resetElectionTimer(context);
    }
  }
  // Rule F10: the arbiter has no vote yet, and what an earlier cluster left in it must not depose the coordinator.
  if (state.kind !== 'solo') {
    followHigherTerm(context, record.term);
    // The state that came with this candidate's own vote is not adopted, because it writes that state when it is elected.
    const isOwnVote =
      answer.outcome === 'done' && question.purpose.for === 'vote' && state.election.role === 'candidate';
    if (state.election.role !== 'coordinator' && !isOwnVote && mayAdoptClusterState(context, record.document)) {
      adoptClusterState(context, record.document);
    }
    resumeOffice(context, arbiter);
  }
  // The pause after a read limits polling. A coordinator does not poll, and its lease may depend on the next write.
  if (state.election.role === 'coordinator' && isRead(question.request)) arbiter.pauseUntil = now;
  if (answer.outcome === 'done') countWrite(context, arbiter, record, question);
  return true;
}

/** Counts a successful write as the arbiter's vote or acknowledgment. */
function countWrite(
  context: MembershipContext,
  arbiter: ArbiterState,
  record: ArbiterRecord,
  { at, purpose }: PendingArbiterRequest,
): void {
  const { state } = context;
  const { election } = state;
  const voter = voterKey({ name: ARBITER_VOTER_NAME, storageId: record.storageId });
  if (record.term !== state.record.term) return;
  if (purpose.for === 'vote' && election.role === 'candidate' && purpose.term === record.term) {
    if (arbiter.disk !== null) arbiter.disk.wonIn = record.term;
    // Store the arbiter's vote with the time since which no coordinator has written to the arbiter. For a disk arbiter,
    // only the read that follows this node's write shows that time.
    election.votes[voter] = arbiter.disk === null ? purpose.seenAt : arbiter.seen!.since;
    if (arbiter.disk === null && record.document.version.term === record.term) arbiter.ackedWithVoteAt = at;
  }
  if (purpose.for !== 'ack' || election.role !== 'coordinator') return;
  ackReceived(election, voter, isAckTooLateToServe(context, at) ? NEVER : at, record.document.version);
  advanceCommit(context, election);
}
