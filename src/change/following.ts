/**
 * Every node runs the newest revision that it knows to be committed. It hears of one by the word of any other node, whatever file
 * that runs, so a node that was away needs no other way than those that were there.
 *
 * Safety does not depend on anything here: a node that takes a file by another way than its document shows has no lease (rule F3).
 */
import { isSame } from '../equality.js';
import { encodeRevisionWord, type RevisionWord } from '../frame/revision-word.js';
import { setRevisionWord, speak } from '../health/monitor.js';
import type { Ms } from '../input.js';
import { clear, journal, raise } from '../journal.js';
import * as membership from '../membership/member.js';
import { compareRevisions, runs, type FileChange, type Revision, type RunningFile } from '../revision.js';
import { isClearOfFormerFile } from '../takeover/takeover.js';
import type { World } from '../world.js';
import { livingPeers, noteFile, type Context } from './state.js';
import { obtain } from './texts.js';

/** A coordinator that cannot get the file of its document gives no lease. After so many `nodeTimeout` it goes on with its own. */
const FORGONE_TIMEOUTS = 5;

/** F7: so long a node bears a file on trial under which it has no coordinator. */
function unledMs({ cluster }: World): Ms {
  const { nodeTimeoutMs } = cluster.timing;
  return Math.max(5000, 2 * nodeTimeoutMs);
}

export function learn(context: Context, revision: Revision, isOnTrial: boolean): void {
  context.state.known = { revision, isOnTrial, at: context.now };
}

/** Returns whether it says something new. */
export function hearWord(context: Context, node: string, word: RevisionWord): boolean {
  const { state } = context;
  const before = state.words[node];
  const order = compareRevisions(word.revision, state.known?.revision);
  // A beat may overtake another. A node that has lost its state directory says nothing at all.
  if (before !== undefined && compareRevisions(word.revision, before.revision) < 0) return false;
  state.words[node] = word;
  const hasTaken = word.runs && (before?.runs !== true || compareRevisions(word.revision, before.revision) > 0);
  if (hasTaken && runs(state.file, word.revision)) membership.sendAgain(context.membership, context.now, node);
  if (order > 0) learn(context, word.revision, word.isOnTrial);
  else if (order === 0 && word.runs && !word.isOnTrial) state.known!.isOnTrial = false;
  return order > 0 || !isSame(before, word);
}

/** Returns whether something is left to do. */
export function follow(context: Context): boolean {
  const { world, state, now, takeover, membership: met } = context;
  const { known, file } = state;
  if (known === null || state.isTaking || takeover.stopping !== null) return state.isTaking;
  const document = membership.document(met);
  const isOfDocument = document?.digest === world.cluster.digest && membership.hasQuorum({ world, state: met, now });
  // An older version of baton that coordinates leaves the revision out of its documents.
  const applied = document?.file ?? known.revision;
  if (met.kind === 'off' || (isOfDocument && compareRevisions(applied, known.revision) === 0 && !document.file?.trial))
    known.isOnTrial = false;
  if (isOfDocument) state.ledAt = now;
  if (isBehind(context)) return takeKnown(context, known);
  if (file.fallback === undefined || file.leftWith !== undefined) return false;
  if (known.isOnTrial) return goBackIfUnled(context, file.fallback);
  noteFile(context, { id: file.id, revision: file.revision, ...(file.origin && { origin: file.origin }) });
  journal(context, { event: 'file', to: 'kept', cause: 'trial-passed', evidence: { number: known.revision.number } });
  return false;
}

/** A file edited by hand stays until the next revision. Who went back by itself was wrong if the trial ended well without it. */
function isBehind({ state: { known, file } }: Context): boolean {
  const { revision, isOnTrial, isWanted } = known!;
  if (compareRevisions(revision, file.leftWith) === 0) return false;
  if (compareRevisions(revision, file.revision) > 0) return true;
  return file.departs !== undefined && (isWanted === true || (file.departs === 'went-back' && !isOnTrial));
}

function takeKnown(context: Context, { revision, isOnTrial, at }: NonNullable<Context['state']['known']>): boolean {
  const { world, state, now, membership: met } = context;
  const { id, number } = revision;
  if (id === state.file.id) {
    noteFile(context, { id, revision, ...originOf(context, revision) });
    tellTaken(context);
    return true;
  }
  const peers = livingPeers(context);
  const having = peers.filter((node) => state.words[node]?.runs && state.words[node].revision.id === id);
  const reading = obtain(context, id, having.length > 0 ? having : peers);
  const change = reading?.change ?? null;
  if (change === null) {
    if (now - at < FORGONE_TIMEOUTS * world.cluster.timing.nodeTimeoutMs) return true;
    met.forgone = revision;
    const why = reading === null ? 'no node that is heard has its text' : reading.problems.join('; ');
    raise(
      context,
      'file-not-taken',
      'file-not-taken',
      `this node cannot take revision ${number} of the cluster file: ${why}`,
    );
    return true;
  }
  if (!change.nodes.includes(world.self.name)) noteFile(context, { ...state.file, leftWith: revision });
  // The others have to hear of it first: they may not understand this node afterwards.
  else if (!change.restarts || now >= at + 2 * world.cluster.timing.heartbeatMs)
    take(
      context,
      { id, revision, ...originOf(context, revision), ...(isOnTrial && { fallback: state.file.id }) },
      change,
    );
  return true;
}

function originOf({ membership: met }: Context, revision: Revision): Pick<RunningFile, 'origin'> {
  const applied = membership.document(met)?.file;
  if (applied === undefined || compareRevisions(applied, revision) !== 0) return {};
  return { origin: { by: applied.by, cause: applied.cause, ...(applied.why !== undefined && { why: applied.why }) } };
}

/** F7: if the file has cost the majority, nobody can commit the one before. */
function goBackIfUnled(context: Context, fallback: string): boolean {
  const { world, state, now } = context;
  if (now - state.ledAt < unledMs(world)) return true;
  const change = obtain(context, fallback, livingPeers(context))?.change;
  if (change) take(context, { id: fallback, revision: state.file.revision, departs: 'went-back' }, change);
  return true;
}

function take({ state, out }: Context, file: RunningFile, { restarts }: FileChange): void {
  state.isTaking = true;
  out.push({ kind: 'take-file', file, restarts });
}

export function tellTaken(context: Context): void {
  const { revision, departs, fallback, origin } = context.state.file;
  const { by, cause, why } = origin ?? {};
  const evidence = { number: revision?.number, ...(by && { by }), ...(why && { why }) };
  const to = departs !== undefined ? 'going-back' : fallback === undefined ? 'taken' : 'on-trial';
  journal(context, {
    event: 'file',
    to,
    cause: departs !== undefined ? 'no-coordinator' : (cause ?? 'heard'),
    evidence,
  });
  for (const key of ['file-not-taken', 'file-stays']) clear(context, key);
}

/** What is new in it is said at once. Returns whether it is still to change. */
export function sayWord(context: Context): boolean {
  const { world, state, now, out, health, takeover, membership: met } = context;
  const { known, file } = state;
  if (file.leftWith === undefined) clear(context, 'node-removed');
  else raise(context, 'node-removed', 'node-removed', removedText(file.leftWith));
  if (known === null) return false;
  const does = runs(file, known.revision);
  const isClear = does && isClearOfFormerFile(world, takeover, membership.document(met));
  const word = { revision: known.revision, runs: does, isClear, isOnTrial: known.isOnTrial };
  if (!isSame(state.word, word)) {
    state.word = word;
    setRevisionWord(health, encodeRevisionWord(word));
    const leads = met.post.role === 'coordinator' || met.kind === 'off';
    const listeners = livingPeers(context).filter((node) => leads || node === met.coordinator);
    for (const node of listeners) speak(world, health, now, node, [], out, true);
  }
  return does && !isClear;
}

function removedText({ number }: Revision): string {
  return `revision ${number} of the cluster file has taken this node out of the cluster: batond may be stopped`;
}
