/** The coordinator at work: rounds of questions, answers, commit, grants (rules Q2, Q3, C1 to C5). */
import type { MembershipDrop } from '../cause.js';
import type { AnswerMessage } from '../frame/dialogue.js';
import type { Ms } from '../input.js';
import { nextSequence, repeatMs, sentAtOf } from './answer.js';
import { awaitsFile, isOfOwnFile, mayLease, underOwnFile } from './cluster-file.js';
import { acked, advance, putForward } from './commit.js';
import { BLANK, compareVersions, type Document, type Version } from './document.js';
import { isSynced, mayLead } from './durable.js';
import { mayGrant, noteGrant } from './fence.js';
import { committedFor, followHandovers, withoutGivers } from './handover.js';
import { nextKept, stillKept } from './maintenance.js';
import { becomeFollower, followTerm, leaseBound, majorityLeaseEnd } from './post.js';
import { changeableDocument, isFreeAt, noteLetGo } from './proposal.js';
import { hasRestarts, nextRestarts, restartOverAt, withRestarts } from './restart.js';
import { leaseMs, surelyOverMs } from './span.js';
import { enclose, encloseAgain, lead } from './speech.js';
import {
  FAR,
  NEVER,
  others,
  selfKey,
  versionOf,
  voterKey,
  type Coordinatorship,
  type MembershipState,
  type Context,
  type Moment,
} from './state.js';
import { finishVoters, reviewVoters } from './voters.js';

/** Of nodeTimeout: so long a new coordinator has for its first round (Q3). */
const FIRST_ROUND_PART = 0.7;

/** Elected. First act: the own document, unchanged, under the own term (E9). */
export function takePost(context: Context, oldLeasesEnd: Ms, document = context.state.record.document): void {
  const { world, state, now } = context;
  state.post = {
    role: 'coordinator',
    since: now,
    oldLeasesEnd,
    committed: BLANK,
    acked: {},
    leaseBounds: {},
    answered: {},
    roundAt: NEVER,
    round: 0,
    repeatAt: FAR,
    roundWanted: true,
    cause: 'elected',
    before: null,
    wanted: '',
    wantedSince: now,
    why: {},
    prepared: [],
    given: [],
    withheld: [],
    pieced: {},
  };
  state.tries = 0;
  state.coordinator = world.self.name;
  state.coordinatorHeardAt = now;
  state.append = null;
  state.answerOwed = false;
  if (document !== null) putForward(context, state.post, document, 'elected');
}

export function hearAnswer(
  context: Context,
  { node, incarnation }: { node: string; incarnation: string },
  message: AnswerMessage,
): MembershipDrop | null {
  const { world, state, now } = context;
  const { term, echo, sequence, storageId, version, held } = message;
  if (term > state.record.term) {
    followTerm(context, term);
    return null;
  }
  const { post } = state;
  const sentAt = sentAtOf(state, echo.sequence);
  // C2: of this term and of this run of the daemon.
  if (post.role !== 'coordinator' || term !== state.record.term) return 'answer-other-term';
  if (echo.incarnation !== world.incarnation || sentAt === undefined) return 'answer-unasked';
  acked(post, voterKey({ name: node, storageId }), sentAt, version);
  const known = post.answered[node];
  // Another incarnation is a newer one: the session admits none that was displaced.
  if (known === undefined || known.incarnation !== incarnation || known.sequence < sequence)
    post.answered[node] = { at: now, round: echo.sequence, incarnation, sequence, storageId, version, held };
  advance(context, post);
  grant(context, post, node, { incarnation, sequence }, version);
  return null;
}

/** A lease, no longer than the majority lease (C4); before it leaves it is noted when it is surely over (C5). */
function grant(
  context: Moment,
  post: Coordinatorship,
  node: string,
  echo: { incarnation: string; sequence: number },
  version: Version,
): void {
  const { world, state, now } = context;
  const { document, term } = state.record;
  const { timing } = world.cluster;
  if (!document || !mayLease(world, post, document) || !mayLead(context)) return;
  const durationMs = Math.min(leaseMs(timing), majorityLeaseEnd(world, state, post) - now);
  if (durationMs < timing.heartbeatMs / 2 || !mayGrant(context, node)) return;
  noteGrant(state, node);
  post.leaseBounds[node] = Math.max(leaseBound(post, node), now + surelyOverMs(durationMs, timing));
  const lacks = compareVersions(version, document.version) < 0;
  const enclosed = lacks ? send(context, post, node, document, timing.heartbeatMs) : { how: 'none' as const };
  lead(state, node, {
    kind: 'grant',
    term,
    echo,
    durationMs,
    need: document.version,
    committed: committedFor(context, post, node),
    document: enclosed,
  });
}

/**
 * One round: an append to every node, and the own lease and age counted from it (Q2). Nodes that are not among `first` get theirs
 * when it is repeated.
 */
export function sendRound(context: Moment, post: Coordinatorship, first = others(context.world)): void {
  const { world, state, now } = context;
  if (state.record.document === null || !mayLead(context)) return;
  post.roundAt = now;
  post.roundWanted = false;
  post.round = nextSequence(context);
  // Many moves in a row must not put the others off again and again.
  const isWhole = first.length === others(world).length;
  post.repeatAt = Math.min(isWhole ? FAR : post.repeatAt, now + repeatMs(world));
  state.answeredAt = now;
  acked(post, selfKey(context), now, versionOf(state.durable));
  for (const node of first) append(context, post, node);
}

/** The same append once more to those who owe an answer: four lost frames in a row would end a lease, or begin an election. */
function repeat(context: Moment, post: Coordinatorship): void {
  const { world, state, now } = context;
  if (!mayLead(context)) return;
  post.repeatAt = now + repeatMs(world);
  for (const node of others(world)) if (owesAnswer(state, post, node)) append(context, post, node, true);
}

function owesAnswer(state: MembershipState, post: Coordinatorship, node: string): boolean {
  return isThere(state, node) && (post.answered[node]?.round ?? 0) < post.round;
}

function isThere({ peers }: MembershipState, node: string): boolean {
  const health = peers[node]?.health;
  return health === 'alive' || health === 'suspect';
}

function append(context: Moment, post: Coordinatorship, node: string, again = false): void {
  const { world, state } = context;
  const { document, term } = state.record;
  if (document === null) return;
  const { heartbeatMs } = world.cluster.timing;
  const knows = compareVersions(post.answered[node]?.version ?? BLANK, document.version) >= 0;
  const enclosed =
    knows || !isThere(state, node)
      ? { how: 'none' as const }
      : again
        ? encloseAgain(document)
        : send(context, post, node, document, heartbeatMs);
  const { round: sequence } = post;
  const committed = committedFor(context, post, node);
  lead(state, node, { kind: 'append', term, sequence, committed, document: enclosed }, again);
}

/** A document in pieces goes out once in half a heartbeat. */
function send(
  { state, now }: Moment,
  post: Coordinatorship,
  node: string,
  document: Document,
  heartbeatMs: Ms,
): ReturnType<typeof enclose> {
  const last = post.pieced[node];
  const isUnderWay =
    last !== undefined && now - last.at < heartbeatMs / 2 && compareVersions(last.version, document.version) === 0;
  if (isUnderWay) return { how: 'pieces' };
  const enclosed = enclose(state, node, document, { founds: false, term: state.record.term });
  if (enclosed.how === 'pieces') post.pieced[node] = { version: document.version, at: now };
  return enclosed;
}

/** All that a coordinator does by the clock. */
export function coordinate(context: Context, post: Coordinatorship): void {
  const { world, state, now } = context;
  if (now >= resignsAt(context, post)) return becomeFollower(context);
  if (post.roundWanted || now >= post.roundAt + world.cluster.timing.heartbeatMs) {
    sendRound(context, post);
    reviewVoters(context, post);
  } else if (now >= post.repeatAt) repeat(context, post);
  if (isSynced(state)) acked(post, selfKey(context), NEVER, versionOf(state.durable));
  advance(context, post);
  const due = followHandovers(context, post, (name, giver) => isFreeAt(context, post, name, giver, 'halt'));
  endHandovers(context, post);
  noteLetGo(context, post);
  followMaintenance(context, post);
  followRestarts(context, post);
  takeOwnFile(context, post);
  finishVoters(context, post);
  if (post.roundWanted) sendRound(context, post);
  // An address is dark meanwhile, and answers of the others would be in the way.
  else if (due.length > 0) sendRound(context, post, due);
}

/** Once the new node runs it nobody need ask the old one any more. */
function endHandovers(context: Context, post: Coordinatorship): void {
  const { world, state } = context;
  if (post.given.length === 0) return;
  const document = changeableDocument(context);
  if (document === null) return;
  const runs = (name: string, node: string): boolean =>
    (node === world.self.name ? world.jobs : state.peers[node]?.standing?.jobs)?.[name]?.state === 'running';
  const done = withoutGivers(post, document, runs);
  if (done !== null) putForward(context, post, done, 'settled');
}

/** Once nothing of another cluster file is left. */
function takeOwnFile(context: Context, post: Coordinatorship): void {
  const { world, state, now } = context;
  const { document } = state.record;
  if (document === null || isOfOwnFile(world, document) || now < post.oldLeasesEnd || !isSynced(state)) return;
  if (compareVersions(post.committed, document.version) !== 0) return;
  if (stillKept(world, state, document).length > 0 || document.restarts || awaitsFile(world, state)) return;
  putForward(context, post, underOwnFile(world, document), 'cluster-file');
}

/** Q3: when this coordinator steps down, unless a majority answers again. */
export function resignsAt({ world, state }: Moment, post: Coordinatorship): Ms {
  const firstRoundEnd = post.since + FIRST_ROUND_PART * world.cluster.timing.nodeTimeoutMs;
  return Math.max(majorityLeaseEnd(world, state, post), firstRoundEnd);
}

/** When the coordinator has something to do by the clock alone, besides what C6 waits for. */
export function coordinatorMoments(context: Moment, post: Coordinatorship): Ms[] {
  const { world, state } = context;
  const isOwed = others(world).some((node) => owesAnswer(state, post, node));
  const beatAt = post.roundAt + world.cluster.timing.heartbeatMs;
  const moments = [beatAt, isOwed ? post.repeatAt : FAR, resignsAt(context, post), post.oldLeasesEnd];
  for (const node in state.record.document?.restarts) moments.push(restartOverAt(state, post, node));
  return moments;
}

function followMaintenance(context: Context, post: Coordinatorship): void {
  const { world, state } = context;
  const document = state.record.document?.orders.kept ? changeableDocument(context) : null;
  const orders = document && nextKept(world, state, document);
  if (orders) putForward(context, post, { ...document, orders }, 'kept');
}

/** Under a document of another cluster file, too: the own one is not taken before these restarts are over. */
function followRestarts(context: Context, post: Coordinatorship): void {
  const { state } = context;
  const { document } = state.record;
  if (document === null || !hasRestarts(context) || !isSynced(state)) return;
  if (compareVersions(post.committed, document.version) !== 0) return;
  const restarts = nextRestarts(context, post, document);
  if (restarts !== null) putForward(context, post, withRestarts(document, restarts), 'restart');
}
