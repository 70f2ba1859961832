/** The follower's side of the coordinator's round: append in, document stored, answer out. */
import type { AppendMessage, Enclosure, Message, PieceMessage } from '../frame/dialogue.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { compareVersions, newerVersion, readDocument, type Document } from './document.js';
import { adopt, isSynced } from './durable.js';
import { becomeFollower, followTerm, putOff } from './post.js';
import { isVoter } from './quorum.js';
import { say } from './speech.js';
import {
  drop,
  FAR,
  packageNames,
  selfVoter,
  versionOf,
  type MembershipState,
  type Pieces,
  type Context,
  type Moment,
} from './state.js';
import { leaseMs } from './span.js';

export function hearAppend(
  context: Context,
  { node, incarnation }: { node: string; incarnation: string },
  message: AppendMessage,
): void {
  const { state, now } = context;
  const { term, sequence } = message;
  if (term < state.record.term) {
    const { storageId } = state.record;
    return say(state, node, {
      kind: 'reply',
      pre: true,
      yes: false,
      term: state.record.term,
      storageId,
      round: 0,
      ageMs: 0,
    });
  }
  followTerm(context, term);
  if (state.post.role === 'coordinator') return drop(state, 'append-of-own-term');
  if (state.post.role !== 'follower') becomeFollower(context);
  state.heardAt = now;
  state.tries = 0;
  state.answeredAt = now;
  putOff(context);
  state.patientUntil = now;
  state.coordinator = node;
  state.coordinatorHeardAt = now;
  takeDocument(context, message.document);
  // N3: that it is committed is as good from an append as from a grant of the same coordinator.
  if (state.lease.term === term)
    state.lease = { ...state.lease, committed: newerVersion(state.lease.committed, message.committed) };
  const known = state.append;
  const isOlder = known?.node === node && known.incarnation === incarnation && known.sequence > sequence;
  if (!isOlder || known.term !== term) state.append = { node, incarnation, sequence, term };
  state.answerOwed = true;
}

/** Null: it does not make sense. */
export function documentOf(text: string): Document | null {
  try {
    return readDocument(JSON.parse(text));
  } catch {
    return null;
  }
}

/** A document enclosed in an append or grant of a coordinator of the present term. */
export function takeDocument(context: Context, enclosed: Enclosure): void {
  const { state } = context;
  if (enclosed.how !== 'whole') return;
  const document = documentOf(enclosed.text);
  if (document === null) drop(state, 'document-malformed');
  else adopt(context, document);
}

/**
 * Pieces of one document from one node at a time; the newest version displaces an older one that is incomplete. The last
 * to come makes the document known, and the append that it belongs to is answered anew.
 */
export function hearPiece(context: Context, node: string, piece: PieceMessage): void {
  const { state } = context;
  const { founds, term, version, index, count, text } = piece;
  if (term < state.record.term) return drop(state, 'piece-old-term');
  const known = state.pieces[node];
  const isSame =
    known?.term === term &&
    known.founds === founds &&
    known.count === count &&
    !compareVersions(known.version, version);
  const pieces: Pieces = isSame ? known : { founds, term, version, count, texts: {} };
  state.pieces[node] = pieces;
  pieces.texts[index] = text;
  if (Object.keys(pieces.texts).length < count) return;
  delete state.pieces[node];
  const whole = Array.from({ length: count }, (_, i) => pieces.texts[i] ?? '').join('');
  const document = documentOf(whole);
  if (document === null || compareVersions(document.version, version) !== 0) return drop(state, 'document-malformed');
  if (founds) return takeFounding(context, document);
  followTerm(context, term);
  if (state.post.role !== 'coordinator' && adopt(context, document)) state.answerOwed = state.append?.term === term;
}

/** P3: the first document of a blank node, or one that an operator forced. */
function takeFounding(context: Context, document: Document): void {
  const { state } = context;
  if (!isVoter(document.voters, selfVoter(context))) return drop(state, 'founded-without-us');
  if (state.record.document !== null && document.version.revision !== 0) return drop(state, 'founded-already');
  if (state.post.role !== 'follower') becomeFollower(context);
  adopt(context, document);
}

/** Packages of which the kernel has a floating address, or may have: what nobody has looked at yet may be there. */
export function heldPackages(world: World): string[] {
  return packageNames(world).filter((name) => world.jobs[name]?.held ?? true);
}

/** Are these the packages that are held? */
export function isHeld(world: World, names: readonly string[]): boolean {
  let at = 0;
  for (const name of packageNames(world)) if ((world.jobs[name]?.held ?? true) && names[at++] !== name) return false;
  return at === names.length;
}

/** Has a package gone that the last answer called held? Then the coordinator is told at once (C6a). */
function isLetGo({ world, state }: Moment): boolean {
  return state.saidHeld.some((name) => world.jobs[name]?.held === false);
}

/** The answer that is owed, or a new one to the same append; none before all is on the disk. */
export function answer(context: Moment): void {
  const { world, state, now } = context;
  const { append } = state;
  if (append === null || append.term !== state.record.term || state.post.role !== 'follower') return;
  const isNew = state.answerOwed || isLetGo(context);
  if (!isSynced(state) || !(isNew || now >= repeatsAt(context))) return;
  // Of two that were coordinators at once the one that yields answers with no address left.
  if (state.yields && heldPackages(world).some((name) => !world.jobs[name]?.isDark)) return;
  state.yields = false;
  state.answerOwed = false;
  state.ungrantedSince = now;
  state.saidHeld = heldPackages(world);
  const sequence = nextSequence(context);
  const { node, incarnation, sequence: appendSequence, term } = append;
  const message: Message = {
    kind: 'answer',
    term,
    echo: { incarnation, sequence: appendSequence },
    sequence,
    storageId: state.record.storageId,
    version: versionOf(state.durable),
    held: state.saidHeld,
  };
  say(state, node, message, !isNew);
}

/** So long who asked waits for an answer, and who answered for a grant, before a frame counts as lost. */
export function repeatMs({ cluster }: World): Ms {
  return cluster.timing.heartbeatMs / 4;
}

/** When the same append is answered anew, for no grant has come; until the next round is due. */
export function repeatsAt({ world, state }: Moment): Ms {
  const { ungrantedSince, heardAt } = state;
  const at = (ungrantedSince ?? FAR) + repeatMs(world);
  return at < heardAt + world.cluster.timing.heartbeatMs ? at : FAR;
}

/** Of an append or answer that is sent now. One that was sent a lease ago is good for nothing any more. */
export function nextSequence({ world, state, now }: Moment): number {
  const oldest = now - leaseMs(world.cluster.timing);
  while (state.sent.length > 0 && state.sent[0]!.at < oldest) state.sent.shift();
  const sequence = ++state.sequence;
  state.sent.push({ sequence, at: now });
  return sequence;
}

/** When the append or answer with that number was sent; undefined: never, or too long ago. */
export function sentAtOf({ sent }: MembershipState, sequence: number): Ms | undefined {
  return sent.find((one) => one.sequence === sequence)?.at;
}
