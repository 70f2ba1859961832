/** What the change stage remembers, as plain data. */
import type { Action } from '../action.js';
import { encodeLetter, type Letter } from '../frame/letter.js';
import type { RevisionWord } from '../frame/revision-word.js';
import { peer, speak } from '../health/monitor.js';
import type { HealthState } from '../health/state.js';
import type { Ms } from '../input.js';
import type { MembershipState } from '../membership/member.js';
import { others } from '../membership/state.js';
import type { FileRequest, OperatorAnswer } from '../request.js';
import type { FileReading, FileVerdict, Revision, RunningFile, TextId } from '../revision.js';
import type { Alarm, Decision } from '../status.js';
import type { TakeoverState } from '../takeover/takeover.js';
import type { World } from '../world.js';

/** A text that somebody wants. */
export type Text = { usedAt: Ms } & (
  | { is: 'being-read' }
  | { is: 'read'; reading: FileReading }
  /** Not on this node. `leaves`: what has come of it from node `from`, in order. `askedFor`: the first one that was not asked for yet. */
  | { is: 'missing'; from: string | null; leaves: string[]; askedFor: number; askedAt: Ms; heardAt: Ms }
);

/** This node asks all others what they say to a text. */
export interface Survey {
  token: string;
  id: TextId;
  afresh: boolean;
  /** Those that lived when it began, this one among them. */
  nodes: string[];
  verdicts: Record<string, FileVerdict>;
  askedAt: Ms;
  until: Ms;
}

/** An operator's request that was not answered yet. */
export interface Errand {
  operator: number;
  request: FileRequest;
  token: string;
  /** Number of the newest revision when it was asked. */
  base: number;
  /** Null: it is over, or there is none. */
  survey: Survey | null;
  /** How many nodes had read the text. */
  checked: number;
  sentAt: Ms;
  until: Ms;
}

/** The coordinator watches a change, since `since`. A later coordinator begins anew. */
export interface Watch {
  number: number;
  term: number;
  since: Ms;
  /** Null: something is not well. */
  wellSince: Ms | null;
  hasPassed: boolean;
  /** It has failed; the text of the file before is brought to all nodes. */
  back: { why: string; survey: Survey | null } | null;
}

export interface ChangeState {
  /** As `World.file`. */
  file: RunningFile;
  /** The newest revision that is known to be committed. `isWanted`: an operator wants it back, in place of a file edited by hand. */
  known: { revision: Revision; isOnTrial: boolean; at: Ms; isWanted?: true } | null;
  /** What was last said to the others; null: nothing yet. */
  word: RevisionWord | null;
  /** Node → what it said last. */
  words: Record<string, RevisionWord>;
  texts: Record<TextId, Text>;
  /** Node → the text that it last asked about. `isOwed`: it has no verdict yet. */
  checks: Record<string, { token: string; id: TextId; isOwed: boolean; until: Ms }>;
  errands: Errand[];
  tokens: number;
  watch: Watch | null;
  /** A revision that this coordinator has proposed, or found in its document, and since when it is committed. */
  committedAt: Ms | null;
  /** `take-file` was ordered. */
  isTaking: boolean;
  /** When there last was a coordinator with a majority; at first when the file was taken. */
  ledAt: Ms;
  alarms: Record<string, Alarm>;
  decisions: Decision[];
  dropped: Record<string, number>;
  /** Something is under way, and is looked at with every input. */
  isBusy: boolean;
  /** Null: nothing is due. */
  dueAt: Ms | null;
}

/** One step of this stage. */
export interface Context {
  readonly world: World;
  readonly state: ChangeState;
  readonly now: Ms;
  readonly health: HealthState;
  readonly membership: MembershipState;
  readonly takeover: TakeoverState;
  readonly out: Action[];
}

/** After so long without an answer a letter is sent again. */
export function repeatMs({ cluster }: World): Ms {
  return cluster.timing.heartbeatMs / 2;
}

export function send({ world, health, now, out }: Context, node: string, letter: Letter): void {
  speak(world, health, now, node, [encodeLetter(letter)], out, true);
}

/** Is it heard, under whatever cluster file? */
export function lives({ world, health, now }: Context, node: string): boolean {
  if (node === world.self.name) return true;
  const { health: is, otherFileAt } = peer(health, node);
  return is === 'alive' || is === 'suspect' || now - otherFileAt < world.cluster.timing.nodeTimeoutMs;
}

export function livingPeers(context: Context): string[] {
  return others(context.world).filter((node) => lives(context, node));
}

/** No other letter of this run of the daemon, nor of another one, has it. */
export function drawToken({ world, state }: Context): string {
  return `${world.incarnation}.${++state.tokens}`;
}

export function answerOperator({ out }: Context, id: number, answer: OperatorAnswer): void {
  out.push({ kind: 'answer-operator', id, answer });
}

/** The driver keeps it for the next start. */
export function noteFile({ world, state, out }: Context, file: RunningFile): void {
  world.file = state.file = file;
  out.push({ kind: 'note-file', file });
}
