/** Standing, asking, voting, winning (rules E1 to E10). */
import type { AskMessage, ReplyMessage } from '../frame/dialogue.js';
import type { Ms } from '../input.js';
import { arbiterMayAgree, arbiterVoter } from './arbiter.js';
import { grantedOverMs } from './cluster-file.js';
import { takePost } from './coordinator.js';
import { compareVersions, type Document, type Voter } from './document.js';
import { change, isSynced } from './durable.js';
import { becomeFollower, followTerm, majorityLeaseEnd, putOff } from './post.js';
import { isQuorum } from './quorum.js';
import { say } from './speech.js';
import {
  between,
  others,
  promiseMs,
  selfKey,
  selfVoter,
  versionOf,
  voterKey,
  type MembershipState,
  type VoterKey,
  type Context,
  type Moment,
} from './state.js';

const TRY_GROWTH = 1.5;

/**
 * E2: the time has come. A blank node stands for nothing; neither does one whose disk lags behind, or a copied machine, whose vote
 * is another's (`isSecond`).
 */
export function standIfDue(context: Moment, isSecond: boolean): void {
  const { world, state, now } = context;
  if (now < state.electAt || state.post.role === 'coordinator') return;
  state.electAt = now + between(world, 0.6, 1.5) * retryMs(context);
  const { document, term } = state.record;
  // Who decided alone may have been one of two: only an operator knows which.
  if (document === null || document.alone === true || !isSynced(state) || isSecond) return;
  if (isPatient(context, document)) return;
  state.tries++;
  const round = ++state.sequence;
  state.post = { role: 'pre-candidate', round, since: now, yes: { [selfKey(context)]: true } };
  ask(context, { pre: true, term: term + 1, round });
}

/** Tries that fail again and again come further apart: where disks and machines are slow, one must have the time to win. */
function retryMs({ world, state }: Moment): Ms {
  const promise = promiseMs(world);
  const longest = Math.max(promise, world.cluster.timing.nodeTimeoutMs);
  return Math.min(promise * TRY_GROWTH ** state.tries, longest);
}

/** E10: just after the host's start the peers get time to appear before the arbiter makes up for them. */
export function isPatient(context: Moment, document: Document): boolean {
  const { state, now } = context;
  if (now >= state.patientUntil || state.arbiter === null) return false;
  const self = selfKey(context);
  const present = (voter: VoterKey): boolean =>
    voter === self ||
    Object.entries(state.peers).some(
      ([name, { health, standing }]) =>
        health === 'alive' && standing !== null && voter === voterKey({ name, storageId: standing.storageId }),
    );
  return !isQuorum(document.voters, present);
}

function ask({ world, state }: Moment, { pre, term, round }: Pick<AskMessage, 'pre' | 'term' | 'round'>): void {
  const version = versionOf(state.record);
  const { storageId } = state.record;
  for (const node of others(world)) say(state, node, { kind: 'ask', pre, term, version, storageId, round });
}

function isUpToDate(state: MembershipState, version: AskMessage['version']): boolean {
  return compareVersions(version, versionOf(state.record)) >= 0;
}

/** Is a coordinator known to be at work, as far as this voter can tell? */
function isLed({ world, state, now }: Moment): boolean {
  if (now - state.heardAt < promiseMs(world)) return true;
  return state.post.role === 'coordinator' && now < majorityLeaseEnd(world, state, state.post);
}

export function hearAsk(context: Context, node: string, message: AskMessage): void {
  const { state, now } = context;
  if (message.pre) return hearPreAsk(context, node, message);
  const { term, version, storageId, round } = message;
  const candidate: Voter = { name: node, storageId };
  const isMine = (voted: Voter | null): boolean => voted !== null && voterKey(voted) === voterKey(candidate);
  const reply = (yes: boolean): void =>
    say(state, node, {
      kind: 'reply',
      pre: false,
      yes,
      term: state.record.term,
      storageId: state.record.storageId,
      round,
      ageMs: now - state.answeredAt,
    });
  if (term < state.record.term || (term === state.record.term && !isMine(state.record.votedFor))) return reply(false);
  // E5: refused without taking the term. P2: a blank voter gives no vote.
  if (isLed(context) || state.record.document === null) return;
  followTerm(context, term);
  const { votedFor } = state.record;
  if ((votedFor !== null && !isMine(votedFor)) || !isUpToDate(state, version)) return;
  if (votedFor === null) change(context, { votedFor: candidate });
  putOff(context);
  reply(true);
}

/** E4: changes no durable state. */
function hearPreAsk(context: Moment, node: string, message: AskMessage): void {
  const { world, state, now } = context;
  const { term, version, round } = message;
  const { heartbeatMs } = world.cluster.timing;
  const { post } = state;
  let yes = term > state.record.term && !isLed(context) && state.record.document !== null && isUpToDate(state, version);
  if (yes && post.role === 'pre-candidate' && now - post.since < heartbeatMs / 2) {
    const order = compareVersions(version, versionOf(state.record));
    if (order < 0 || (order === 0 && node > world.self.name)) yes = false;
    else state.post = { role: 'follower' };
  }
  if (yes) state.electAt = Math.max(state.electAt, now + between(world, 0.5, 1) * promiseMs(world));
  const { record } = state;
  say(state, node, {
    kind: 'reply',
    pre: true,
    yes,
    term: record.term,
    storageId: record.storageId,
    round,
    ageMs: now - state.answeredAt,
  });
}

export function hearReply(context: Context, node: string, message: ReplyMessage): void {
  const { state, now } = context;
  const { pre, yes, term, storageId, round, ageMs } = message;
  if (term > state.record.term) return followTerm(context, term);
  const { post } = state;
  const voter = voterKey({ name: node, storageId });
  if (pre) {
    if (yes && post.role === 'pre-candidate' && round === post.round) post.yes[voter] = true;
  } else if (yes && post.role === 'candidate' && term === state.record.term) {
    post.votes[voter] = Math.max(post.votes[voter] ?? now - ageMs, now - ageMs);
  }
}

/** Has the present round got its quorum? */
export function tally(context: Context): void {
  const { world, state, now } = context;
  const { post } = state;
  const { document, term } = state.record;
  if (document === null) return;
  if (post.role === 'pre-candidate') {
    const arbiter = arbiterMayAgree(context) ? arbiterVoter(state) : null;
    if (!isQuorum(document.voters, (voter) => post.yes[voter] === true || voter === arbiter)) return;
    change(context, { term: term + 1, votedFor: selfVoter(context) });
    state.post = { role: 'candidate', since: now, votes: {}, askedArbiter: false };
    ask(context, { pre: false, term: term + 1, round: ++state.sequence });
  } else if (post.role === 'candidate') {
    const own = selfKey(context);
    if (isSynced(state)) post.votes[own] = state.answeredAt;
    if (post.votes[own] === undefined) return;
    if (!isQuorum(document.voters, (voter) => post.votes[voter] !== undefined)) return;
    // E8: over all votes, not only those of the quorum: which voter the old coordinator had cannot be known.
    const newest = Math.max(...Object.values(post.votes));
    takePost(context, newest + grantedOverMs(world, document));
  }
}

/** A coordinator that says goodbye needs no promise: its voters may elect another at once. */
export function farewell(context: Moment, node: string): void {
  const { world, state, now } = context;
  if (state.coordinator !== node || state.post.role === 'coordinator') return;
  state.heardAt = Math.min(state.heardAt, now - promiseMs(world));
  state.electAt = Math.min(state.electAt, now + between(world, 0, 0.25) * promiseMs(world));
  if (state.post.role !== 'follower') becomeFollower(context);
}
