/**
 * Whose frames are worth listening to. A frame under a good seal may still be an old one played again, so
 * - a peer's incarnation counts only after a frame under it named our own present incarnation, which no recording from
 *   before our start can do;
 * - a present incarnation is replaced only by a message whose sender has heard something of ours that was sent after its claim
 *   was first seen: what a daemon that is gone left waiting for a MAC in its kernel may leave after its successor's first
 *   word, and what was recorded of it may be played again; both name us as well;
 * - a present incarnation is not replaced while it speaks. If it still does when its successor has come, the two are a machine and
 *   its copy: then the other counts only once the present one was silent for nodeTimeout, when all its leases are over. So one that
 *   was replaced may come back, by the same proof;
 * - under one incarnation the sequence of a sending NIC only rises.
 */
import type { Poll, Session } from '../frame/poll-content.js';
import type { World } from '../world.js';
import { markHeard } from './copy.js';
import { forgetBeats } from './peer.js';
import { NEVER, type HealthState, type Moment } from './state.js';
import type { PeerSession } from './peer-state.js';
import type { NetState, NicState, NicKey } from './nic-state.js';

/** Each replaced incarnation is one restart of a peer's daemon. */
const RETIRED_MAX = 1000;
/** One that lives says something within so many heartbeats; a daemon that starts takes longer. */
const SPEAKS_WITHIN = 1.5;

export type Refused = 'retired' | 'unproven' | 'copied';
export type SessionDrop = 'poll-loop' | 'poll-foreign-incarnation' | 'poll-stale' | `poll-${Refused}`;

/** Null: the sender is who it says it is, now. */
export function admit(context: Moment, nic: NicState, key: NicKey, poll: Poll): SessionDrop | null {
  const { world, state, now } = context;
  if (poll.node === world.self.name) {
    if (poll.incarnation !== world.incarnation) return 'poll-foreign-incarnation';
    if (poll.nic === nic.nic) return 'poll-loop';
    return admitSequence(context, nic, key, poll);
  }
  const known = state.sessions[poll.node];
  const isPlain = known?.accepted === poll.incarnation && known.claimed === '';
  const refused = isPlain ? null : admitFrame(context, poll);
  if (refused !== null) return `poll-${refused}`;
  const stale = admitSequence(context, nic, key, poll);
  if (stale !== null) return stale;
  const session = state.sessions[poll.node]!;
  session.heard = Math.max(session.heard, poll.sequence);
  session.wordAt = now;
  // The first that counts names us: what does not may be played back, of before our start, and an earlier run has heard more.
  if (session.mark > 0 || poll.sessions.some((it) => namesUs(world, it))) markHeard(context, session);
  return null;
}

function admitFrame(context: Moment, poll: Poll): Refused | null {
  const { world, state } = context;
  const { node, incarnation, sequence, sessions } = poll;
  const ours = sessions.find((it) => namesUs(world, it));
  const proof: Proof = { namesUs: ours !== undefined, echoed: ours?.heard ?? 0, by: 'frame' };
  const refused = admitSession(context, node, incarnation, proof);
  const session = state.sessions[node]!;
  if (refused === 'unproven') session.claimedHeard = Math.max(session.claimedHeard, sequence);
  return refused;
}

function namesUs({ self, incarnation }: World, session: Session): boolean {
  return session.node === self.name && session.incarnation === incarnation;
}

/** What a message under a good seal says for its sender. */
export interface Proof {
  /** It named our present incarnation. */
  namesUs: boolean;
  /** The highest sequence of ours that its sender has heard, in beats or in frames. */
  echoed: number;
  by: 'beat' | 'frame';
}

export function admitSession(
  { world, state, now }: Moment,
  node: string,
  incarnation: string,
  proof: Proof,
): Refused | null {
  const session = (state.sessions[node] ??= newSession());
  const { accepted, retired } = session;
  if (accepted === incarnation) {
    if (session.claimed !== '' && isLater(proof, session.claimedFrom)) session.livesBeside = true;
    return null;
  }
  const isBack = retired.includes(incarnation);
  if (isBack && !livesOn(state, node, proof)) return 'retired';
  if (!isBack && session.claimed !== incarnation) {
    session.claimed = incarnation;
    session.claimedHeard = 0;
    session.claimedFrom = sentSoFar(state, node);
    session.livesBeside = false;
  }
  if (!isBack && (!proof.namesUs || (accepted !== '' && !isLater(proof, session.claimedFrom)))) return 'unproven';
  if (accepted !== '' && state.peers[node]?.health !== 'left') {
    const { heartbeatMs, nodeTimeoutMs } = world.cluster.timing;
    const isCopied = isBack || session.livesBeside;
    if (now - session.wordAt < (isCopied ? nodeTimeoutMs : SPEAKS_WITHIN * heartbeatMs))
      return isCopied ? 'copied' : 'unproven';
  }
  replace(state, node, session, incarnation, isBack);
  return null;
}

/** Of a replaced incarnation: has it heard what was sent since? */
export function livesOn({ sessions }: HealthState, node: string, proof: Proof): boolean {
  return isLater(proof, sessions[node]!.acceptedFrom);
}

/** Has its sender heard something of ours that was sent after that? */
function isLater({ namesUs, echoed, by }: Proof, from: PeerSession['claimedFrom']): boolean {
  return namesUs && echoed > from[by];
}

function sentSoFar(state: HealthState, node: string): PeerSession['claimedFrom'] {
  return { beat: state.peers[node]?.sequence ?? 0, frame: levelSequences(state) };
}

function replace(state: HealthState, node: string, session: PeerSession, by: string, isBack: boolean): void {
  const { accepted, retired } = session;
  if (isBack) retired.splice(retired.indexOf(by), 1);
  if (accepted !== '') retired.push(accepted);
  if (retired.length > RETIRED_MAX) retired.shift();
  session.accepted = by;
  session.acceptedFrom = isBack ? sentSoFar(state, node) : session.claimedFrom;
  session.heard = isBack ? 0 : session.claimedHeard;
  session.claimed = '';
  Object.assign(session, { mark: 0, markedAt: NEVER, settled: 0 });
  forgetPeer(state, node);
}

export function newSession(): PeerSession {
  const from = { beat: 0, frame: 0 };
  return {
    ...{ accepted: '', acceptedFrom: from, heard: 0, wordAt: NEVER },
    ...{ claimed: '', claimedFrom: from, claimedHeard: 0, livesBeside: false },
    ...{ retired: [], copy: null, mark: 0, markedAt: NEVER, settled: 0 },
  };
}

/** From now on any frame has a higher sequence than all before, whichever NIC sends it. Returns the highest so far. */
export function levelSequences({ nics }: HealthState): number {
  const all = Object.values(nics);
  const highest = Math.max(0, ...all.map(({ sequence }) => sequence));
  for (const nic of all) nic.sequence = highest;
  return highest;
}

export function isRetired(state: HealthState, node: string, incarnation: string): boolean {
  return state.sessions[node]?.retired.includes(incarnation) === true;
}

/** What was known of its NICs came from a daemon that is gone, as did its sequences. */
function forgetPeer(state: HealthState, node: string): void {
  forgetBeats(state, node);
  const theirs = (key: string): boolean => key.startsWith(`${node}/`);
  for (const key of Object.keys(state.senders)) if (theirs(key)) delete state.senders[key];
  for (const net of Object.values(state.nets))
    for (const key of Object.keys(net.reports)) if (theirs(key)) delete net.reports[key];
  for (const nic of Object.values(state.nics)) {
    for (const [key, heard] of Object.entries(nic.hears))
      if (theirs(key)) {
        heard.sequence = 0;
        heard.round = 0;
      }
    for (const key of Object.keys(nic.expects)) if (theirs(key)) delete nic.expects[key];
  }
}

/**
 * The same frame reaches several of our NICs, so each keeps its own last sequence; what any of them knew a poll ago is
 * old on all, or a recording made on one could be played to another.
 */
function admitSequence({ world, state, now }: Moment, nic: NicState, key: NicKey, poll: Poll): SessionDrop | null {
  const sender = (state.senders[key] ??= { mark: 0, markedAt: now, settled: 0, poller: false, polls: false });
  if (poll.sequence <= (nic.hears[key]?.sequence ?? 0) || poll.sequence <= sender.settled) return 'poll-stale';
  if (poll.sequence > sender.mark && now - sender.markedAt >= world.cluster.timing.pollMs) {
    sender.settled = sender.mark;
    sender.mark = poll.sequence;
    sender.markedAt = now;
  }
  return null;
}

/** What our frames on that net say: each peer with the incarnation that counts and the one that wants to. */
export function sessionsOf({ world, state }: Moment, net: NetState): Session[] {
  const sessions: Session[] = [];
  let last = world.self.name;
  for (const { node } of net.members) {
    // Those of one node follow each other.
    if (node === last || node === world.self.name) continue;
    last = node;
    const session = state.sessions[node];
    if (session === undefined) continue;
    if (session.claimed !== '') sessions.push({ node, incarnation: session.claimed, heard: session.claimedHeard });
    if (session.accepted !== '') sessions.push({ node, incarnation: session.accepted, heard: session.heard });
  }
  return sessions;
}
