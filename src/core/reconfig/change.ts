/**
 * How the cluster file changes while the cluster runs (rules F1 to F7 of docs/membership.md). The only file of this stage that others call.
 *
 *   operator ─▶ errand ─▶ survey ──check, want, leaf──▶ every node reads the text      (texts)
 *                  └─propose─▶ coordinator: proposal ─▶ document ─▶ trial
 *   any node's word "revision 14 is committed" ─▶ following ─▶ take-file ─▶ file-taken ─▶ each stage's `followFile`
 *
 * Its letters are taken from every node of the cluster, whatever file that runs. All other words count only under the same file.
 */
import { decodeLeaf, decodeLetter, type Letter } from '../frame/letter.js';
import { PART, type Part } from '../frame/part.js';
import { decodeRevisionWord } from '../frame/revision-word.js';
import { keepOnly } from '../gone.js';
import { tellsOfNics, type Input, type Ms } from '../input.js';
import * as membership from '../membership/member.js';
import { others } from '../membership/state.js';
import { compareRevisions, numberOf, runs, type RunningFile } from '../revision.js';
import type { Alarm, Decision, FileStatus } from '../status.js';
import type { World } from '../world.js';
import { beginErrand, hearRefusal, pursueErrands } from './errand.js';
import { follow, hearWord, sayWord, tellTaken } from './following.js';
import { hearKeep, hearProposal } from './proposal.js';
import { send, type ChangeState, type Context } from './state.js';
import { answerChecks, hearCheck, hearVerdict } from './survey.js';
import { expireTexts, hearLeaf, hearWant, textRead } from './texts.js';
import { steer, trialMs } from './trial.js';

export type { ChangeState, Context } from './state.js';

export function start(file: RunningFile, now: Ms): ChangeState {
  const revision = file.leftWith ?? file.revision;
  const isOnTrial = file.fallback !== undefined || file.departs === 'went-back';
  return {
    file,
    known: revision && { revision, isOnTrial, at: now },
    word: null,
    words: {},
    texts: {},
    checks: {},
    errands: [],
    tokens: 0,
    watch: null,
    committedAt: null,
    isTaking: false,
    ledAt: now,
    alarms: {},
    decisions: [],
    dropped: {},
    isBusy: revision !== null,
    dueAt: null,
  };
}

/** Has this stage anything to do with that input? In peace it has not. */
export function isConcerned(
  world: World,
  state: ChangeState,
  met: membership.MembershipState,
  now: Ms,
  input: Input,
): boolean {
  if (tellsOfNics(input)) return false;
  if (state.isBusy || world.mail.length > 0 || now >= (state.dueAt ?? Infinity)) return true;
  return input.kind === 'operator-asked' || input.kind === 'file-read' || isUnderWay(state, met);
}

/** Does the document tell of a change that is not over, or that this node has not heard of? */
function isUnderWay(state: ChangeState, met: membership.MembershipState): boolean {
  const applied = membership.document(met)?.file;
  if (applied === undefined || met.post.role !== 'coordinator') return false;
  return applied.before !== undefined || compareRevisions(applied, state.known?.revision) > 0;
}

export function take(context: Context, input: Input): void {
  const { world, state, now } = context;
  if (input.kind === 'file-read') textRead(context, input);
  else if (input.kind === 'file-taken') taken(context);
  else if (input.kind === 'operator-asked') {
    const { id, request } = input;
    if (request.ask === 'file-plan' || request.ask === 'file-apply' || request.ask === 'file-keep')
      beginErrand(context, id, request);
  }
  let isNews = world.mail.length === 0;
  for (const { node, part } of world.mail) isNews = hear(context, node, part) || isNews;
  if (isNews || state.isBusy || isUnderWay(state, context.membership) || now >= (state.dueAt ?? Infinity))
    settle(context);
}

function taken(context: Context): void {
  const { world, state, now } = context;
  state.file = world.file;
  state.isTaking = false;
  state.ledAt = now;
  // Each was compared with the file before.
  keepOnly(state.texts, (_, { is }) => is !== 'read');
  for (const byNode of [state.words, state.checks]) keepOnly<unknown>(byNode, (node) => others(world).includes(node));
  tellTaken(context);
}

/** Returns whether it says something new. */
function hear(context: Context, node: string, part: Part): boolean {
  const { dropped } = context.state;
  const said =
    part.kind === PART.revision
      ? decodeRevisionWord(part)
      : part.kind === PART.leaf
        ? decodeLeaf(part)
        : decodeLetter(part);
  if (said === null) dropped['letter-malformed'] = (dropped['letter-malformed'] ?? 0) + 1;
  else if ('revision' in said) return hearWord(context, node, said);
  else if ('says' in said) hearLetter(context, node, said);
  else hearLeaf(context, node, said);
  return true;
}

function hearLetter(context: Context, node: string, letter: Letter): void {
  switch (letter.says) {
    case 'want':
      return hearWant(context, node, letter.id, letter.from);
    case 'check':
      return hearCheck(context, node, letter);
    case 'verdict':
      return hearVerdict(context, node, letter);
    case 'refusal':
      return hearRefusal(context, letter);
    case 'propose':
    case 'keep': {
      const text = letter.says === 'keep' ? hearKeep(context, letter) : hearProposal(context, node, letter);
      if (text !== null) send(context, node, { says: 'refusal', token: letter.token, text });
    }
  }
}

/** Does what the state calls for. While anything is under way it looks four times a heartbeat, and needs no further deadlines. */
function settle(context: Context): void {
  const { world, state, now } = context;
  const owes = answerChecks(context);
  pursueErrands(context);
  // Its own word counts for the coordinator as any other does.
  sayWord(context);
  steer(context);
  const follows = follow(context);
  const isUnclear = sayWord(context);
  pursueErrands(context);
  state.isBusy = owes || follows || isUnclear || state.errands.length > 0 || isUnderWay(state, context.membership);
  const expiry = expireTexts(context);
  const isWaiting = state.dueAt !== null && state.dueAt > now;
  const lookAt = now + world.cluster.timing.heartbeatMs / 4;
  state.dueAt = !state.isBusy ? expiry : isWaiting ? Math.min(state.dueAt!, lookAt) : lookAt;
}

export function deadline(state: ChangeState): Ms {
  return state.dueAt ?? Infinity;
}

export interface ChangeReport {
  file: FileStatus | null;
  alarms: Alarm[];
  decisions: Decision[];
  dropped: Record<string, number>;
}

export function status(world: World, state: ChangeState, met: membership.MembershipState): ChangeReport {
  const { file, known, alarms, decisions, dropped } = state;
  const report = { alarms: Object.values(alarms), decisions, dropped };
  if (known === null) return { ...report, file: null };
  const told = membership.document(met)?.file;
  const applied = told !== undefined && runs(file, told) && met.kind !== 'off' ? told : undefined;
  const { before, trial } = applied ?? {};
  const isBehind = compareRevisions(known.revision, file.leftWith ?? file.revision) > 0;
  const onTrial = trial?.confirmMs === undefined ? 'trial' : 'unconfirmed';
  const isOnTrial = file.fallback !== undefined && file.leftWith === undefined;
  return {
    ...report,
    file: {
      number: numberOf(file.revision),
      id: file.id,
      ...(file.departs && { departs: file.departs }),
      ...file.origin,
      state: isBehind ? 'changing' : isOnTrial ? onTrial : before === undefined ? 'settled' : 'changing',
      ...(isOnTrial && { backAt: known.at + (trial?.confirmMs ?? trialMs(world)) }),
    },
  };
}
