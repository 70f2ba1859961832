/**
 * Who is the cluster: election, document, quorum, lease by the rules of docs/membership.md. The only file of this stage that others call.
 *
 *   started ───────────▶ durable (the record of the disk, or a new voter)
 *   beats (world.heard) ─▶ words     what every beat says: storage id, term, role, version, jobs
 *                      ├▶ election   ask, reply ──────────────▶ coordinator ──append, grant──▶ speech
 *                      ├▶ answer     append, piece ──answer──▶ speech ──beats──▶ health.speak
 *                      └▶ lease      grant
 *   persisted ─────────▶ durable ──▶ what waited for the disk goes out (speech)
 *   arbiter-answered ──▶ arbiter ──▶ a vote, an ack, a document
 *   woke ──────────────▶ election, coordinator, formation, arbiter, by their deadlines
 *
 * Each message and outcome only changes the state; `settle` then does whatever that state calls for, and is the only
 * place that does. A coordinator therefore commits and tells at once, in the step that brought the last answer.
 */
import type { Cause, MembershipDrop } from '../cause.js';
import type { Action } from '../action.js';
import { decodeMessage, type Message } from '../frame/dialogue.js';
import { PART } from '../frame/part.js';
import { isSecond, speak } from '../health/monitor.js';
import type { HealthState } from '../health/state.js';
import type { Input, Ms } from '../input.js';
import type { Alarm, Decision, MembershipStatus } from '../status.js';
import type { HeardBeat, World } from '../world.js';
import { account, report, reportMoments } from './account.js';
import { answer, hearAppend, hearPiece, heldPackages, isHeld, repeatsAt } from './answer.js';
import { arbiterAnswered, arbiterMoments, consultArbiter, startArbiter } from './arbiter.js';
import { putForward } from './commit.js';
import { coordinate, coordinatorMoments, hearAnswer } from './coordinator.js';
import { BLANK, type Document, type Version } from './document.js';
import { persisted, restore, retry } from './durable.js';
import { farewell, hearAsk, hearReply, standIfDue, tally } from './election.js';
import { exclusivePackages } from './exclusive.js';
import { noFencing } from './fence-state.js';
import { agentExited, awaitsJudgement, fence, fencingMoments, open, vouch } from './fencing.js';
import { fitnessMoments } from './fitness.js';
import { forceDocument, forceRefusal, formed, formIfAll, spread } from './formation.js';
import { mayHaveStarted, mayPrepare } from './handover.js';
import { hearGrant, isKnownCommitted, leaseEndOf, servable, useGrants } from './lease.js';
import { becomeFollower, majorityLeaseEnd, putOff } from './post.js';
import { changeableDocument, freeAt, isFree, proposeChange, type DocumentChange } from './proposal.js';
import { mayGetTime, takeTime } from './restart.js';
import { reachOfSide } from './service.js';
import { aloneAt, goSolo } from './solo.js';
import { flush } from './speech.js';
import { drop, FAR, NEVER, packageNames, soonest, type MembershipState, type Context, type Moment } from './state.js';
import { arePeersKnown, hearWords, refreshPeers, speakWords } from './words.js';

export type { MembershipState } from './state.js';
export { hasQuorum, isIndispensable } from './account.js';
export { grantedOverMs } from './cluster-file.js';
export { followFile } from './next-file.js';
export { fenceAwaited, mayBeShared, olderNodes, peerFacts, view } from './node-view.js';
export type { NodeView } from './node-view.js';
export type { DocumentChange } from './proposal.js';
export { reasonsOf } from './reasons.js';

export interface MembershipReport {
  membership: MembershipStatus | null;
  alarms: Alarm[];
  decisions: Decision[];
  dropped: Record<string, number>;
}

export function start(world: World, now: Ms): MembershipState {
  const { quorum, packages } = world.cluster;
  return {
    kind: packages.length === 0 ? 'off' : quorum === 'none' ? 'solo' : 'voting',
    started: false,
    startedAt: now,
    dropped: {},
    alarms: {},
    decisions: [],
    record: { storageId: '', term: 0, votedFor: null, document: null },
    durable: null,
    storing: [],
    storeId: 0,
    storedId: 0,
    retryAt: FAR,
    wasBlank: false,
    post: { role: 'follower' },
    heardAt: now,
    answeredAt: now,
    electAt: FAR,
    tries: 0,
    spreadAt: NEVER,
    patientUntil: NEVER,
    sequence: 0,
    sent: [],
    lease: { end: NEVER, term: -1, committed: BLANK },
    grants: [],
    grantTookMs: null,
    lapses: [],
    coordinator: null,
    coordinatorHeardAt: NEVER,
    append: null,
    answerOwed: false,
    ungrantedSince: null,
    yields: false,
    saidHeld: [],
    held: [],
    outbox: [],
    pieces: {},
    peers: {},
    arbiter: startArbiter(world),
    fencing: noFencing(),
    leaving: false,
    words: [],
    told: { role: 'follower', coordinator: null, lease: false, voters: null },
    quorumMissedAt: now,
    now,
    dueAt: FAR,
  };
}

/** False: the input was none of this stage's business, and nothing is other than before it. */
export function take(
  world: World,
  state: MembershipState,
  now: Ms,
  health: HealthState,
  input: Input,
  out: Action[],
): boolean {
  if (state.kind === 'off') return false;
  state.now = now;
  if (!state.started && input.kind !== 'started') return false;
  let hasLetGo = false;
  // Mostly nothing has changed there.
  if (!isHeld(world, state.held)) {
    hasLetGo = isLetGo(world, state);
    state.held = heldPackages(world);
  }
  const context = { world, state, now, out };
  switch (input.kind) {
    case 'started':
      begin(context, input);
      break;
    case 'persisted':
      persisted(context, input);
      break;
    case 'arbiter-answered': {
      const done = arbiterAnswered(context, input);
      if (done?.purpose.for === 'formation') formed(context, 'all-present');
      break;
    }
    case 'agent-exited':
      agentExited(context, input);
      break;
    case 'agents-described':
      state.fencing.traits = input.agents;
      break;
    case 'file-taken':
      break;
    case 'stop-asked':
      if (input.asksForTime && askForTime(context, health)) break;
      if (!hasLetGo) return false;
      break;
    case 'stalled':
      awake(context, input.forMs);
      break;
    case 'woke':
      if (now < state.dueAt && !hasLetGo && !awaitsPeers(context, health)) return false;
      break;
    default:
      // Most inputs are none of this stage's business.
      if (world.heard.length === 0 && !hasLetGo) return false;
  }
  for (const node of refreshPeers(context, health)) farewell(context, node);
  for (const beat of world.heard) hearBeat(context, beat);
  settle(context, health, input);
  return true;
}

function begin(context: Context, input: Extract<Input, { kind: 'started' }>): void {
  const { world, state, now } = context;
  const { quorum } = world.cluster;
  state.started = true;
  state.startedAt = now;
  state.heardAt = now;
  state.answeredAt = now;
  putOff(context);
  if (typeof quorum === 'object') state.patientUntil = now - input.hostUpMs + quorum.startWaitMs;
  restore(context, input);
}

/** U1: the daemon is about to restart. False: it can get no time for that. */
function askForTime(context: Context, health: HealthState): boolean {
  const { world, state, now, out } = context;
  if (state.leaving || state.restart || leaseEndOf(context) === null || !mayGetTime(world, state)) return false;
  state.restart = { until: null };
  speakWords(context, health);
  if (state.post.role !== 'coordinator' && state.coordinator !== null)
    speak(world, health, now, state.coordinator, [], out);
  return true;
}

/** Silence during the own stall is evidence against nobody; the own lease and ages run on. */
function awake({ world, state, now }: Moment, forMs: Ms): void {
  state.electAt = Math.max(state.electAt, now + world.cluster.timing.heartbeatMs);
  const { post } = state;
  if (post.role !== 'coordinator') return;
  for (const status of Object.values(post.answered)) status.at = Math.min(now, status.at + forMs);
}

function hearBeat(context: Context, beat: HeardBeat): void {
  const { world, state } = context;
  hearWords(context, beat);
  for (const part of beat.parts) {
    if (part.kind <= PART.standing || part.kind > PART.piece) continue;
    const message = decodeMessage(part, packageNames(world));
    if (message === null) drop(state, 'dialogue-malformed');
    else hear(context, beat, message);
  }
}

function hear(context: Context, beat: HeardBeat, message: Message): void {
  const { state } = context;
  const count = (reason: MembershipDrop | null): void => void (reason !== null && drop(state, reason));
  switch (message.kind) {
    case 'append':
      return hearAppend(context, beat, message);
    case 'answer':
      return count(hearAnswer(context, beat, message));
    case 'grant':
      return count(hearGrant(context, message));
    case 'ask':
      return hearAsk(context, beat.node, message);
    case 'reply':
      return hearReply(context, beat.node, message);
    case 'piece':
      return hearPiece(context, beat.node, message);
  }
}

/** Has a package gone from here since this stage's last step? */
function isLetGo(world: World, state: MembershipState): boolean {
  for (const name of state.held) if (world.jobs[name]?.held === false) return true;
  return false;
}

function hasFailure({ jobs }: World): boolean {
  for (const name in jobs) if (jobs[name]!.failure !== undefined) return true;
  return false;
}

/** What C6b frees is to go on at once when its node is lost: its lease may have ended before. */
function awaitsPeers(context: Moment, health: HealthState): boolean {
  const { state } = context;
  return state.post.role === 'coordinator' && !arePeersKnown(context, health);
}

/** Does what the state calls for. */
function settle(context: Context, health: HealthState, input: Input): void {
  const { world, state, now } = context;
  retry(context);
  useGrants(context);
  if (state.arbiter !== null) state.arbiter.reach = reachOfSide(context, health);
  // Peers' silence is judged only after all that had come was heard.
  const judges = input.kind === 'woke';
  const standsAside = isSecond(health) || world.file.leftWith !== undefined;
  if (standsAside && state.post.role !== 'follower') becomeFollower(context);
  if (state.kind === 'solo') goSolo(context, health, judges && !standsAside);
  else {
    formIfAll(context);
    spread(context);
    tally(context);
    if (judges) standIfDue(context, standsAside);
    tally(context);
  }
  if (state.post.role === 'coordinator') coordinate(context, state.post);
  if (state.restart && leaseEndOf(context) !== null)
    takeTime(context, isKnownCommitted(context, state.record.document!));
  fence(context, judges);
  consultArbiter(context);
  answer(context);
  const speaks = state.outbox.length > 0;
  // The coordinator must not hear that a package is gone from here before it hears that no other node is to start it.
  // Nor may the beat that says so still call an exclusive package held (X2).
  if (speaks && (hasFailure(context.world) || exclusivePackages(context.world.cluster).size > 0))
    speakWords(context, health);
  flush(context, health);
  speakWords(context, health);
  report(context);
  plan(context, judges);
  // To speak is to look at the peer: who was found lost by that is judged at once.
  if (speaks && awaitsPeers(context, health)) state.dueAt = now;
}

/** What is due but waits for a wake-up to be judged (`judged` false) is due now. */
function plan(context: Moment, judged: boolean): void {
  const { world, state, now } = context;
  const { post } = state;
  const moments = [state.retryAt, ...arbiterMoments(context), ...reportMoments(context)];
  moments.push(...fitnessMoments(world, state));
  if (post.role === 'follower') moments.push(repeatsAt(context));
  if (state.durable?.document?.version.revision === 0) moments.push(state.spreadAt);
  if (post.role === 'coordinator') moments.push(...coordinatorMoments(context, post), freeAt(context));
  if (post.role === 'coordinator') moments.push(...fencingMoments(context, post));
  state.dueAt = soonest(now, moments);
  if (post.role === 'coordinator') {
    if (!judged && awaitsJudgement(context, post)) state.dueAt = now;
    return;
  }
  const judgements = [state.electAt];
  if (state.kind === 'solo') {
    const at = aloneAt(context);
    judgements.push(at);
    // It waits for a target, and nothing else tells when that answers.
    if (now >= at) state.dueAt = Math.min(state.dueAt, now + world.cluster.timing.heartbeatMs);
  }
  for (const at of judgements) if (at > now || !judged) state.dueAt = Math.min(state.dueAt, Math.max(at, now));
}

export function deadline(world: World, state: MembershipState): Ms {
  if (state.kind === 'off' || !state.started) return Infinity;
  // The takeover stage, which comes later in the step, has seen a package go: coordinator and placement are to know at once.
  if (isLetGo(world, state)) return state.now;
  return state.dueAt >= FAR ? Infinity : state.dueAt;
}

export function status(world: World, state: MembershipState, now: Ms): MembershipReport {
  const { alarms, decisions, dropped } = state;
  const context = { world, state, now };
  return { membership: account(context), alarms: Object.values(alarms), decisions, dropped };
}

/** N3: the packages that this node may serve now, with the epoch of their placement. Empty without a lease. */
export function mayServe(world: World, state: MembershipState, now: Ms): Record<string, Version> {
  const context = { world, state, now };
  return servable(context);
}

/** Until when this node may serve, on its own clock; null: it has no lease, or that is over. */
export function leaseEnd(world: World, state: MembershipState, now: Ms): Ms | null {
  const context = { world, state, now };
  return leaseEndOf(context);
}

/** The newest stored document, committed or not; null: none. */
export function document(state: MembershipState): Document | null {
  return state.record.document;
}

/** Whom this node takes for coordinator, as of its last step; null: none is heard. */
export function coordinator(state: MembershipState): string | null {
  return state.told.coordinator;
}

/** The committed document that may be changed now; null: this node is not coordinator, or a proposal is under way (C3, E9). */
export function changeable(world: World, state: MembershipState, now: Ms): Document | null {
  const context = { world, state, now };
  return changeableDocument(context);
}

/** When time alone may change what is told of documents, leases and releases: they are as they were until then, if nothing comes. */
export function steadyUntil(world: World, state: MembershipState, now: Ms): Ms {
  const { post } = state;
  const leaseEnd = post.role === 'coordinator' ? majorityLeaseEnd(world, state, post) : FAR;
  return Math.min(deadline(world, state), leaseEnd > now ? leaseEnd : FAR);
}

/** May that package be placed on another node than its present one (C6)? */
export function isReleased(world: World, state: MembershipState, now: Ms, name: string): boolean {
  const context = { world, state, now };
  return isFree(context, name);
}

/** C6c: an operator vouches that the node is off. A text says why that is of no use. */
export function vouchOff(world: World, state: MembershipState, now: Ms, node: string, out: Action[]): string | null {
  const context = { world, state, now, out };
  const refused = vouch(context, node);
  plan(context, false);
  return refused;
}

/** Fence agents are to open the node again, heard or not. A text says why not. */
export function openAgain(world: World, state: MembershipState, now: Ms, node: string, out: Action[]): string | null {
  const context = { world, state, now, out };
  const refused = open(context, node);
  plan(context, false);
  return refused;
}

/** C7: may the package run where it is until its new node is ready? */
export function mayPrepareMove(world: World, state: MembershipState, now: Ms, name: string): boolean {
  const context = { world, state, now };
  return mayPrepare(context, name);
}

/** Node to which a package may go back at once, for its prepared move has not come to the new node yet; null: none. */
export function giverOf(state: MembershipState, name: string): string | null {
  const { post, record } = state;
  const giver = record.document?.placements[name]?.giver;
  if (giver === undefined || post.role !== 'coordinator') return null;
  return mayHaveStarted(post, record.document!, name) ? null : giver.node;
}

/** The next document. A placement that C6 or C7 does not allow is left as it is, and counted. Null: nothing may be changed now. */
export function propose(
  world: World,
  state: MembershipState,
  now: Ms,
  change: DocumentChange,
  cause: Cause,
  out: Action[],
): Version | null {
  const context = { world, state, now, out };
  const version = proposeChange(context, change, cause);
  // This stage has had its turn in this step; the proposal goes out with the next.
  if (version !== null) state.dueAt = now;
  return version;
}

/** The next document, whole: for the cluster file, which the change stage steers. Only where `changeable` has one. */
export function proposeDocument(
  world: World,
  state: MembershipState,
  now: Ms,
  next: Document,
  cause: Cause,
  out: Action[],
): void {
  if (state.post.role !== 'coordinator') return;
  putForward({ world, state, now, out }, state.post, next, cause);
  state.dueAt = now;
}

/** That node has just taken this node's cluster file, and has dropped what was sent to it before: a coordinator sends that again. */
export function sendAgain(state: MembershipState, now: Ms, node: string): void {
  const { post } = state;
  if (post.role !== 'coordinator') return;
  delete post.pieced[node];
  post.roundWanted = true;
  state.dueAt = now;
}

/** This node wants to stop: says so with every beat until the end. */
export function leave(_world: World, state: MembershipState): void {
  state.leaving = true;
}

/** P3: a document of a higher term with the voters that are reachable now; `dryRun`: only whether. A text says why not. */
export function force(world: World, state: MembershipState, now: Ms, dryRun: boolean, out: Action[]): string | null {
  const context = { world, state, now, out };
  const refusal = dryRun ? forceRefusal(context) : forceDocument(context);
  plan(context, false);
  return refusal;
}
