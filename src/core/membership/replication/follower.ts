/** Implements the follower's side of a coordinator round: it receives an append, stores the cluster state and replies. */
import {
  type AnsweredMessageId,
  type AppendMessage,
  type ClusterStateAttachment,
  type MembershipMessage,
  type StateChunkMessage,
  decodeMembershipMessage,
} from '../../wire/membership-message.js';
import type { Ms } from '../../input.js';
import type { NodeEnvironment } from '../../environment.js';
import { compareVersions, newerVersion, parseClusterState, type ClusterState } from './cluster-state.js';
import { adoptClusterState, isRecordOnDisk } from './durable.js';
import { becomeFollower, followHigherTerm } from '../elections/role.js';
import { endTermIfRecordDiverges, handleRivalCoordinator } from '../elections/histories.js';
import { isVoter } from '../voters/quorum.js';
import { enqueueMessage, enqueueWithoutWaitingForDisk } from './outbox.js';
import {
  countDroppedInput,
  FAR_FUTURE,
  NEVER,
  packageNames,
  selfVoter,
  clusterStateVersionInRecord,
  type MembershipState,
  type StateChunkBuffer,
  type MembershipContext,
  type MembershipContextWithoutActions,
} from '../state.js';
import { leaseMs } from '../leases/lease-duration.js';
import { PART_KIND, type HeartbeatPart } from '../../wire/part.js';
import { resetElectionTimer } from '../elections/election-timer.js';

export function handleAppend(
  context: MembershipContext,
  { node, incarnation }: { node: string; incarnation: string },
  message: AppendMessage,
): void {
  const { state, now } = context;
  const { term, sequence } = message;
  if (state.coordinatorHeardAt === NEVER && message.document.how === 'whole')
    endTermIfRecordDiverges(context, parseClusterStateJson(message.document.text));
  if (term < state.record.term) {
    const { storageId } = state.record;
    return enqueueMessage(state, node, {
      kind: 'reply',
      pre: true,
      yes: false,
      term: state.record.term,
      storageId,
      round: 0,
      ageMs: 0,
    });
  }
  followHigherTerm(context, term);
  if (state.election.role === 'coordinator') {
    countDroppedInput(state, 'append-of-own-term');
    return handleRivalCoordinator(context, state.election, node);
  }
  if (state.election.role !== 'follower') becomeFollower(context);
  state.heardAt = now;
  state.tries = 0;
  state.answeredAt = now;
  resetElectionTimer(context);
  state.patientUntil = now;
  state.coordinator = node;
  state.coordinatorHeardAt = now;
  adoptClusterStateFromMessage(context, message.document);
  // The coordinator's append message also reports which version is committed. If this node's lease comes from the same
  // coordinator, record that version just as if it had come with a lease grant (rule N3).
  if (state.lease.term === term)
    state.lease = { ...state.lease, committed: newerVersion(state.lease.committed, message.committed) };
  const known = state.append;
  const isOlder = known?.node === node && known.incarnation === incarnation && known.sequence > sequence;
  if (!isOlder || known.term !== term) state.append = { node, incarnation, sequence, term };
  state.answerOwed = true;
  delete state.roleOffer;
  acknowledgeEarly(context, node, { incarnation, sequence });
}

/**
 * Rule D1: keeps the coordinator in office while a slow or failing disk holds up the reply. The coordinator repeats its
 * append until the reply arrives, so no timer is needed.
 */
function acknowledgeEarly({ env, state, now }: MembershipContext, node: string, echo: AnsweredMessageId): void {
  const { durable, record, storing } = state;
  const isLate = now - (storing[0]?.at ?? now) >= retransmitMs(env) || state.hasLastWriteFailed;
  if (!isLate || durable?.term !== record.term) return;
  enqueueWithoutWaitingForDisk(state, node, {
    kind: 'early-ack',
    term: record.term,
    echo,
    storageId: record.storageId,
  });
}

/** Parses a cluster state from JSON. Returns null if it is invalid. */
export function parseClusterStateJson(text: string): ClusterState | null {
  try {
    return parseClusterState(JSON.parse(text));
  } catch {
    return null;
  }
}

/** Adopts the cluster state enclosed in an append or grant from the coordinator of the current term. */
export function adoptClusterStateFromMessage(context: MembershipContext, enclosed: ClusterStateAttachment): void {
  const { state } = context;
  if (enclosed.how !== 'whole') return;
  const document = parseClusterStateJson(enclosed.text);
  if (document === null) countDroppedInput(state, 'document-malformed');
  else adoptClusterState(context, document);
}

/**
 * Collects the chunks of a cluster state, one version per sender at a time. A newer version replaces an incomplete
 * older one. When the last chunk arrives, the state is adopted and its append is answered again.
 */
export function handleStateChunk(context: MembershipContext, node: string, piece: StateChunkMessage): void {
  const { state } = context;
  const { founds, term, version, index, count, text } = piece;
  if (term < state.record.term) return countDroppedInput(state, 'piece-old-term');
  const known = state.pieces[node];
  const isSame =
    known?.term === term &&
    known.founds === founds &&
    known.count === count &&
    !compareVersions(known.version, version);
  const pieces: StateChunkBuffer = isSame ? known : { founds, term, version, count, texts: {} };
  state.pieces[node] = pieces;
  pieces.texts[index] = text;
  if (Object.keys(pieces.texts).length < count) return;
  delete state.pieces[node];
  const whole = Array.from({ length: count }, (_, i) => pieces.texts[i] ?? '').join('');
  const document = parseClusterStateJson(whole);
  if (document === null || compareVersions(document.version, version) !== 0)
    return countDroppedInput(state, 'document-malformed');
  if (founds) return adoptFoundingState(context, document);
  if (state.coordinatorHeardAt === NEVER) endTermIfRecordDiverges(context, document);
  followHigherTerm(context, term);
  if (state.election.role !== 'coordinator' && adoptClusterState(context, document))
    state.answerOwed = state.append?.term === term;
}

/** Rule P3: adopts the first cluster state of a node without state, or one that an operator has forced. */
function adoptFoundingState(context: MembershipContext, document: ClusterState): void {
  const { state } = context;
  if (!isVoter(document.voters, selfVoter(context))) return countDroppedInput(state, 'founded-without-us');
  if (state.record.document !== null && document.version.revision !== 0)
    return countDroppedInput(state, 'founded-already');
  if (state.election.role !== 'follower') becomeFollower(context);
  adoptClusterState(context, document);
}

/**
 * Returns the packages that have or may have a virtual IP in the kernel. A package that has not been checked yet
 * counts as held.
 */
export function packagesWithAddressesOnHost(env: NodeEnvironment): string[] {
  return packageNames(env).filter((name) => env.jobs[name]?.held ?? true);
}

/** Returns whether `names` lists exactly the packages that this node holds. */
export function matchesPackagesHeldLocally(env: NodeEnvironment, names: readonly string[]): boolean {
  let at = 0;
  for (const name of packageNames(env)) if ((env.jobs[name]?.held ?? true) && names[at++] !== name) return false;
  return at === names.length;
}

/**
 * Returns whether a package that the last reply reported as held has been released. If so, the coordinator is notified
 * immediately (rule C6a).
 */
function hasReleasedPackage({ env, state }: MembershipContextWithoutActions): boolean {
  return state.saidHeld.some((name) => env.jobs[name]?.held === false);
}

/**
 * Sends the pending reply to the coordinator's append, or repeats it. Nothing is sent until the durable record is on
 * disk.
 */
export function sendAppendReply(context: MembershipContextWithoutActions): void {
  const { env, state, now } = context;
  const { append } = state;
  if (append === null || append.term !== state.record.term || state.election.role !== 'follower') return;
  const isNew = state.answerOwed || hasReleasedPackage(context);
  if (!isRecordOnDisk(state) || !(isNew || now >= nextReplyRetransmitAt(context))) return;
  // After two nodes were coordinators at once, the one that steps down replies to the other only when it has removed
  // all its virtual IPs.
  if (state.yields && packagesWithAddressesOnHost(env).some((name) => !env.jobs[name]?.isUnreachable)) return;
  state.yields = false;
  state.answerOwed = false;
  state.ungrantedSince = now;
  state.saidHeld = packagesWithAddressesOnHost(env);
  const sequence = nextMessageSequence(context);
  const { node, incarnation, sequence: appendSequence, term } = append;
  const message: MembershipMessage = {
    kind: 'answer',
    term,
    echo: { incarnation, sequence: appendSequence },
    sequence,
    storageId: state.record.storageId,
    version: clusterStateVersionInRecord(state.durable),
    held: state.saidHeld,
  };
  enqueueMessage(state, node, message, !isNew);
}

/** Returns how long to wait for a reply to an append, or for a grant after a reply, before the message counts as lost. */
export function retransmitMs({ cluster }: NodeEnvironment): Ms {
  return cluster.timing.heartbeatMs / 4;
}

/** Returns the time at which to repeat the reply because no grant has arrived. Repeats stop when the next round is due. */
export function nextReplyRetransmitAt({ env, state }: MembershipContextWithoutActions): Ms {
  const { ungrantedSince, heardAt } = state;
  const at = (ungrantedSince ?? FAR_FUTURE) + retransmitMs(env);
  return at < heardAt + env.cluster.timing.heartbeatMs ? at : FAR_FUTURE;
}

/**
 * Returns the sequence number for an append or reply that is sent now, and records the time. Records older than one
 * lease duration are useless and are discarded.
 */
export function nextMessageSequence({ env, state, now }: MembershipContextWithoutActions): number {
  const oldest = now - leaseMs(env.cluster.timing);
  while (state.sent.length > 0 && state.sent[0]!.at < oldest) state.sent.shift();
  const sequence = ++state.sequence;
  state.sent.push({ sequence, at: now });
  return sequence;
}

/**
 * Returns the time at which the append or reply with that sequence number was sent. Returns undefined if it was never
 * sent or is too old.
 */
export function sentAtForSequence({ sent }: MembershipState, sequence: number): Ms | undefined {
  return sent.find((one) => one.sequence === sequence)?.at;
}

/** Handles the part if it is a chunk that cannot complete a new cluster state. Returns whether it was one. */
export function recordInnerStateChunk(context: MembershipContext, node: string, part: HeartbeatPart): boolean {
  const { pieces, record } = context.state;
  const chunk = part.kind === PART_KIND.piece ? decodeMembershipMessage(part, []) : null;
  if (chunk?.kind !== 'piece') return false;
  // The coordinator repeats the chunks until this node has written the state to disk.
  if (chunk.term === record.term && compareVersions(chunk.version, clusterStateVersionInRecord(record)) === 0)
    return !chunk.founds;
  if (Object.keys(pieces[node]?.texts ?? {}).length + 1 >= chunk.count) return false;
  handleStateChunk(context, node, chunk);
  return true;
}
