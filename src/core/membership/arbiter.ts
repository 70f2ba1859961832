/**
 * The arbiter, a voter with storage but no clock and no will: nodes act for it. One question at a time;
 * of one without an answer nothing is counted, and the key is read again.
 */
import type { Input, Ms } from '../input.js';
import type { World } from '../world.js';
import { advance, acked } from './commit.js';
import { remember, setBack } from './arbiter-memory.js';
import { readArbiterRecord, type ArbiterRecord, type ArbiterRequest, type RegisterAnswer } from './arbiter-record.js';
import { findings, amendment, noDisk, put } from './disk-arbiter.js';
import { ARBITER, compareVersions, type Document } from './document.js';
import { adopt, isSynced } from './durable.js';
import { followTerm, putOff } from './post.js';
import { isQuorum, isVoter } from './quorum.js';
import { freshWord, isSilent } from './service.js';
import {
  drawWords,
  FAR,
  NEVER,
  patienceMs,
  selfVoter,
  versionOf,
  voterKey,
  type ArbiterQuestion,
  type ArbiterState,
  type Coordinatorship,
  type MembershipState,
  type VoterKey,
  type Context,
  type Moment,
} from './state.js';

/** A register is written to at least so often, or nobody would know that it takes no writes before the vote that needs one. */
export const REWRITE_MS: Ms = 300_000;

/** Two writes in a row that came to nothing are no chance. */
export function takesVotes({ arbiter }: MembershipState): boolean {
  return arbiter === null || arbiter.lostWrites < 2;
}

export function startArbiter(world: World): ArbiterState | null {
  const { quorum } = world.cluster;
  if (typeof quorum !== 'object' || quorum.arbiter === undefined) return null;
  return {
    disk: quorum.arbiter.kind === 'disk' ? noDisk() : null,
    trouble: null,
    question: null,
    askedAt: NEVER,
    answeredAt: NEVER,
    missed: 0,
    triedAt: NEVER,
    lostWrites: 0,
    failure: '',
    lostSince: FAR,
    pauseUntil: NEVER,
    seen: null,
    missing: false,
    storageId: null,
    memory: null,
    reach: 'well',
    sequence: 0,
  };
}

export function askArbiter(
  { world, now, out }: Context,
  arbiter: ArbiterState,
  request: ArbiterRequest,
  purpose: ArbiterQuestion['purpose'],
): void {
  const id = ++arbiter.sequence;
  arbiter.question = { id, at: now, request, purpose };
  arbiter.askedAt = now;
  if (!isRead(request)) arbiter.triedAt = now;
  out.push({ kind: 'ask-arbiter', id, request, withinMs: patienceMs(world) });
}

function isRead({ ask }: ArbiterRequest): boolean {
  return ask === 'read' || ask === 'look';
}

/** The voter that it is now, as far as is known. */
export function arbiterVoter({ arbiter }: MembershipState): VoterKey | null {
  const seen = arbiter?.seen;
  return seen ? voterKey({ name: ARBITER, storageId: seen.record.storageId }) : null;
}

function isUpToDate(state: MembershipState, { document }: ArbiterRecord): boolean {
  return compareVersions(versionOf(state.record), document.version) >= 0;
}

/** A4 as pre-vote: nobody has written to it for as long as the promise, and its document is not newer. */
export function arbiterMayAgree(context: Moment): boolean {
  const { state } = context;
  const seen = state.arbiter?.seen;
  return !!seen && isSilent(context, seen) && isUpToDate(state, seen.record);
}

/** What there is to ask of it now. A question without an answer for twice its time is given up. */
export function consultArbiter(context: Context): void {
  const { world, state, now } = context;
  const { arbiter, post } = state;
  if (arbiter === null) return;
  if (arbiter.question !== null) {
    if (now < arbiter.question.at + 2 * patienceMs(world)) return;
    arbiter.question = null;
    arbiter.missed++;
  }
  if (post.role === 'candidate' && askVote(context, post, arbiter)) return;
  if (post.role === 'coordinator' && askAck(context, post, arbiter)) return;
  const amended = now < arbiter.pauseUntil ? null : amendment(context, arbiter);
  if (amended !== null) askArbiter(context, arbiter, amended, { for: 'look' });
  else if (now >= lookAt(context, arbiter)) ask(context, arbiter);
}

function ask(context: Context, arbiter: ArbiterState): void {
  askArbiter(context, arbiter, { ask: arbiter.disk === null ? 'read' : 'look' }, { for: 'look' });
}

/** A3: a candidate writes its term and name, which is the arbiter's vote. False: there is nothing to ask now. */
function askVote(
  context: Context,
  post: Extract<MembershipState['post'], { role: 'candidate' }>,
  arbiter: ArbiterState,
): boolean {
  const { state } = context;
  const { term } = state.record;
  const self = selfVoter(context);
  const { seen } = arbiter;
  if (seen === null || post.askedArbiter || post.votes[voterKey(self)] === undefined) return false;
  if (seen.record.term >= term || !isUpToDate(state, seen.record)) return false;
  post.askedArbiter = true;
  const purpose = { for: 'vote', term, seenAt: seen.since } as const;
  const request: ArbiterRequest =
    arbiter.disk === null
      ? { ask: 'write', expect: seen.stamp, record: { ...seen.record, term, votedFor: self } }
      : put(context, arbiter.disk, 'candidate', state.record.document!);
  askArbiter(context, arbiter, request, purpose);
  return true;
}

/** A2: only where the nodes alone are no fresh quorum, or its document is old. A6: a missing key is made anew. */
function askAck(context: Context, post: Coordinatorship, arbiter: ArbiterState): boolean {
  const { state, now } = context;
  const { document, term } = state.record;
  if (document === null || !isSynced(state) || now < arbiter.pauseUntil) return false;
  if (arbiter.missing) {
    createArbiter(context, arbiter, () => document, { for: 'look' });
    return true;
  }
  const { seen } = arbiter;
  if (seen === null) {
    ask(context, arbiter);
    return true;
  }
  if (!needsAck(context, post)) return false;
  if (arbiter.disk !== null) {
    const request = put(context, arbiter.disk, 'coordinator', document);
    askArbiter(context, arbiter, request, { for: 'ack' });
    return true;
  }
  const { votedFor, beat, storageId } = seen.record;
  const record: ArbiterRecord = {
    storageId,
    term,
    votedFor: seen.record.term === term ? votedFor : null,
    document,
    beat: beat + 1,
  };
  askArbiter(context, arbiter, { ask: 'write', expect: seen.stamp, record }, { for: 'ack' });
  return true;
}

function needsAck({ world, state, now }: Moment, post: Coordinatorship): boolean {
  const { document, term } = state.record;
  const { seen, lostWrites, triedAt } = state.arbiter!;
  if (document === null || !seen || seen.record.term > term) return false;
  if (compareVersions(seen.record.document.version, document.version) < 0) return true;
  const isNode = (voter: VoterKey): boolean => !voter.startsWith(`${ARBITER}/`);
  const arbiter = arbiterVoter(state);
  const own = arbiter === null ? undefined : post.acked[arbiter];
  // Its own last ack is fresh enough: the next one goes with the next beat.
  if (own !== undefined && now - own.sentAt < world.cluster.timing.heartbeatMs) return false;
  if (own !== undefined && now - own.sentAt >= REWRITE_MS) return true;
  if (lostWrites > 0 && now - triedAt >= world.cluster.timing.nodeTimeoutMs) return true;
  const { counts, freshMs } = freshWord(world, state.arbiter!);
  return !isQuorum(
    document.voters,
    (voter) => (counts === 'all' || isNode(voter)) && now - (post.acked[voter]?.sentAt ?? NEVER) < freshMs,
  );
}

/** A6: a blank voter gets its first document. `of`: the document for the voter with that storageId. */
export function createArbiter(
  context: Context,
  arbiter: ArbiterState,
  of: (storageId: string) => Document,
  purpose: ArbiterQuestion['purpose'],
): void {
  const { world, state } = context;
  const { disk } = arbiter;
  if (disk !== null) {
    const role = state.post.role === 'coordinator' ? 'coordinator' : 'none';
    return askArbiter(context, arbiter, put(context, disk, role, of(disk.storageId)), purpose);
  }
  const storageId = drawWords(world, 4);
  const record = { storageId, term: state.record.term, votedFor: null, document: of(storageId), beat: 0 };
  askArbiter(context, arbiter, { ask: 'create', record }, purpose);
}

/** A4: each nodeTimeout in peace, and at every chance from one and a half heartbeats of silence on. */
function lookAt({ world, state }: Moment, arbiter: ArbiterState): Ms {
  const peaceful = arbiter.askedAt + world.cluster.timing.nodeTimeoutMs;
  if (state.post.role === 'coordinator') return peaceful;
  return Math.min(peaceful, Math.max(state.heardAt + patienceMs(world), arbiter.pauseUntil));
}

/** When there may be something to ask of it. */
export function arbiterMoments(context: Moment): Ms[] {
  const { world, state } = context;
  const { arbiter, post } = state;
  if (arbiter === null) return [];
  if (arbiter.question !== null) return [arbiter.question.at + 2 * patienceMs(world)];
  const moments = [lookAt(context, arbiter), arbiter.pauseUntil];
  if (post.role === 'coordinator') {
    const { freshMs } = freshWord(world, arbiter);
    moments.push(...Object.values(post.acked).map(({ sentAt }) => sentAt + freshMs));
  }
  return moments;
}

/** The question whose purpose is fulfilled; null: none. */
export function arbiterAnswered(
  context: Context,
  { id, answer: given }: Extract<Input, { kind: 'arbiter-answered' }>,
): ArbiterQuestion | null {
  const { world, state, now } = context;
  const { arbiter } = state;
  const question = arbiter?.question;
  if (!arbiter || !question || question.id !== id) return null;
  arbiter.question = null;
  const answer = given.outcome === 'blocks' ? findings(context, arbiter, question, given) : given;
  const isLook = isRead(question.request);
  if (answer.outcome !== 'done' || isLook) arbiter.pauseUntil = now + world.cluster.timing.heartbeatMs / 4;
  if (answer.outcome === 'unknown') {
    arbiter.missed++;
    arbiter.trouble = { why: answer.why ?? null, text: answer.text };
    if (!isLook) {
      arbiter.lostWrites++;
      arbiter.failure = answer.text;
    }
    // What a register is now is not known: a write may have been done. The blocks of others are theirs alone.
    if (!isLook && arbiter.disk === null) arbiter.seen = null;
    return null;
  }
  const back = answer.outcome === 'missing' || arbiter.disk !== null ? null : setBack(arbiter.memory, answer);
  if (back !== null) {
    arbiter.missed++;
    arbiter.trouble = { why: 'stale', text: back };
    arbiter.seen = null;
    arbiter.pauseUntil = now + world.cluster.timing.heartbeatMs / 4;
    return null;
  }
  arbiter.answeredAt = now;
  arbiter.missed = 0;
  // Of a disk the view tells whether a write is there. Who follows a coordinator writes nothing to a register, and need not.
  const isLed =
    state.post.role !== 'coordinator' && now - state.coordinatorHeardAt < world.cluster.timing.nodeTimeoutMs;
  if (arbiter.disk === null && (!isLook || isLed)) arbiter.lostWrites = 0;
  arbiter.trouble = null;
  arbiter.missing = answer.outcome === 'missing';
  if (answer.outcome === 'missing') arbiter.seen = null;
  else if (!look(context, arbiter, answer, question)) return null;
  return answer.outcome === 'done' ? question : null;
}

/** May this node take that document? A blank one takes the first of its own cluster, which names it, and none of a former one. */
export function isOwnCluster(context: Moment, { voters }: Document): boolean {
  const { state } = context;
  return state.record.document !== null || isVoter(voters, selfVoter(context));
}

/** A1, A4, A5: what the answer shows. False: nothing that can be understood. */
function look(
  context: Context,
  arbiter: ArbiterState,
  answer: Extract<RegisterAnswer, { outcome: 'done' | 'refused' }>,
  question: ArbiterQuestion,
): boolean {
  const { state, now } = context;
  const record = readArbiterRecord(answer.record);
  if (record === null) {
    arbiter.seen = null;
    return false;
  }
  arbiter.storageId = record.storageId;
  if (arbiter.disk === null) arbiter.memory = remember({ ...answer, record });
  const before = arbiter.seen;
  const isNew = before?.stamp.created !== answer.stamp.created || before.stamp.modified !== answer.stamp.modified;
  arbiter.seen = { stamp: answer.stamp, record, since: isNew ? now : before.since };
  if (isNew) {
    const isOwn = arbiter.disk === null && answer.outcome === 'done' && question.request.ask !== 'read';
    // Somebody coordinates through it.
    if (
      !isOwn &&
      before?.record.term === record.term &&
      record.term >= state.record.term &&
      state.post.role !== 'coordinator'
    )
      putOff(context);
  }
  followTerm(context, record.term);
  if (state.post.role !== 'coordinator' && isOwnCluster(context, record.document)) adopt(context, record.document);
  if (answer.outcome === 'done') count(context, arbiter, record, question);
  return true;
}

/** A write that succeeded is the arbiter's word. */
function count(context: Context, arbiter: ArbiterState, record: ArbiterRecord, { at, purpose }: ArbiterQuestion): void {
  const { state } = context;
  const { post } = state;
  const voter = voterKey({ name: ARBITER, storageId: record.storageId });
  if (record.term !== state.record.term) return;
  if (purpose.for === 'vote' && post.role === 'candidate' && purpose.term === record.term) {
    if (arbiter.disk !== null) arbiter.disk.wonIn = record.term;
    // On a disk it is the view after the write that shows since when nobody coordinated through it.
    post.votes[voter] = arbiter.disk === null ? purpose.seenAt : arbiter.seen!.since;
  }
  if (purpose.for !== 'ack' || post.role !== 'coordinator') return;
  acked(post, voter, at, record.document.version);
  advance(context, post);
}
