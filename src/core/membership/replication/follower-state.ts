/** Owns what a follower has received from its coordinator, and what it owes in reply. */

import { retainEntries } from '../../../base/configured/removed-names.js';
import type { Ms } from '../../../base/time.js';
import type { AnsweredMessageId, StateChunkMessage } from '../../wire/membership-message.js';
import { compareVersions, type StateVersion } from './cluster-state.js';

/** An append from the coordinator that still needs a reply, or whose reply may be repeated. */
interface ReceivedAppend extends AnsweredMessageId {
  node: string;
  term: number;
}

/** The chunks of one cluster state that have been received from one node. */
interface StateChunkBuffer {
  readonly isFounding: boolean;
  readonly term: number;
  readonly version: StateVersion;
  readonly count: number;
  readonly texts: Readonly<Record<string, string>>;
}

export interface FollowerState {
  /** The newest append from the current coordinator. It is null on a node that has just been elected. */
  append: Readonly<ReceivedAppend> | null;
  answerOwed: boolean;
  /** The send time of the reply that is still waiting for a grant. It is null if no grant is outstanding. */
  ungrantedSince: Ms | null;
  /** The packages that the last reply reported as held. */
  reportedHeld: readonly string[];
  /**
   * With `quorum: none`, whether this node has stepped down as coordinator, after meeting another coordinator or losing
   * its ping targets, and has not yet released everything.
   */
  mustReleaseFirst: boolean;
  /** The incomplete cluster states, by sender. */
  incomingChunks: Readonly<Record<string, StateChunkBuffer>>;
}

export function initialFollower(): FollowerState {
  return {
    append: null,
    answerOwed: false,
    ungrantedSince: null,
    reportedHeld: [],
    mustReleaseFirst: false,
    incomingChunks: {},
  };
}

/** An append that another has overtaken is answered as that newer one. */
export function appendArrived(follower: FollowerState, append: ReceivedAppend): void {
  const known = follower.append;
  const isOlder =
    known?.node === append.node && known.incarnation === append.incarnation && known.sequence > append.sequence;
  if (!isOlder || known.term !== append.term) follower.append = append;
  follower.answerOwed = true;
}

/** The coordinator of that term learns of the new cluster state from another reply to its append. */
export function adoptedChunkedState(follower: FollowerState, term: number): void {
  follower.answerOwed = follower.append?.term === term;
}

/** Answers the newest append again, which makes the coordinator send another grant. */
export function askForGrant(follower: FollowerState): void {
  follower.answerOwed = follower.append !== null;
}

export function releaseBeforeReplying(follower: FollowerState): void {
  follower.mustReleaseFirst = true;
}

export function sentReply(follower: FollowerState, held: readonly string[], now: Ms): void {
  follower.mustReleaseFirst = false;
  follower.answerOwed = false;
  follower.ungrantedSince = now;
  follower.reportedHeld = held;
}

export function grantArrived(follower: FollowerState): void {
  follower.ungrantedSince = null;
}

export function stoppedFollowing(follower: FollowerState): void {
  follower.append = null;
  follower.answerOwed = false;
}

/**
 * Collects the chunks of a cluster state, one version per sender at a time. Another version replaces an incomplete one.
 * Returns the whole text once the last chunk has arrived, and null until then.
 */
export function chunkArrived(follower: FollowerState, node: string, chunk: StateChunkMessage): string | null {
  const { isFounding, term, version, index, count, text } = chunk;
  const buffers: Record<string, StateChunkBuffer> = follower.incomingChunks;
  const known = buffers[node];
  const isSame =
    known?.term === term &&
    known.isFounding === isFounding &&
    known.count === count &&
    !compareVersions(known.version, version);
  const texts: Record<string, string> = isSame ? known.texts : {};
  if (!isSame) buffers[node] = { isFounding, term, version, count, texts };
  texts[index] = text;
  if (Object.keys(texts).length < count) return null;
  forgetChunksFrom(follower, node);
  return Array.from({ length: count }, (_, i) => texts[i] ?? '').join('');
}

export function forgetChunksFrom(follower: FollowerState, node: string): void {
  const buffers: Record<string, StateChunkBuffer> = follower.incomingChunks;
  delete buffers[node];
}

export function forgetRemovedSenders(follower: FollowerState, remaining: readonly string[]): void {
  retainEntries(follower.incomingChunks, (node) => remaining.includes(node));
  if (follower.append !== null && !remaining.includes(follower.append.node)) follower.append = null;
}
