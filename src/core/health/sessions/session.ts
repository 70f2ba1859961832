/**
 * Decides which incarnation of each peer is accepted. An authentic message may still be a replay, so these rules apply:
 * - A peer's incarnation is accepted only after one of its messages names this node's current incarnation, which no
 *   message recorded before this daemon's start can do.
 * - An accepted incarnation is replaced only by a sender that echoes something sent after its claim first arrived.
 *   Naming this node is not enough: a dead daemon's messages may be replayed, or may leave its kernel's ARP queue after
 *   its successor's first message.
 * - An accepted incarnation is not replaced while it still sends. If it continues after its successor has appeared, the
 *   two are a machine and its clone. The newcomer is then accepted only after the current one has been silent for
 *   `nodeTimeout`, when all its leases have expired. A replaced incarnation may return with the same proof.
 * - Within one incarnation, each sending NIC's sequence number only increases.
 */

import { NEVER } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { PollFrame, PollSession } from '../../wire/poll-content.js';
import type { PeerSession } from '../heartbeats/peer-state.js';
import { resetPeerHeartbeatState } from '../heartbeats/peer.js';
import type { NetState, NicState, NicKey } from '../interfaces/nic-state.js';
import type { HealthState, HealthContextWithoutActions } from '../state.js';
import { advanceReplaySequenceThreshold } from './cloned-node.js';

/**
 * The number of a peer's earlier daemon instances (incarnations) that are remembered, so that their replayed messages
 * are recognized. Each restart of the peer's daemon adds one.
 */
const RETIRED_MAX = 1000;
/** A live daemon sends something within this many heartbeat intervals, while a restart takes longer. */
const LIVE_WITHIN_INTERVALS = 1.5;

export type SessionRejection = 'retired' | 'unproven' | 'copied';
export type PollSessionDropReason =
  | 'poll-loop'
  | 'poll-foreign-incarnation'
  | 'poll-stale'
  | `poll-${SessionRejection}`;

/**
 * Checks that a NIC test frame is not a replay, and comes from the daemon instance that this node has accepted for the
 * sender. Returns the reason to drop it, or null.
 */
export function admitPollFrame(
  context: HealthContextWithoutActions,
  nic: NicState,
  key: NicKey,
  poll: PollFrame,
): PollSessionDropReason | null {
  const { env, state, now } = context;
  if (poll.node === env.self.name) {
    if (poll.incarnation !== env.incarnation) return 'poll-foreign-incarnation';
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
  session.lastMessageAt = now;
  // Begin tracking the sequence number that separates replays from live frames only with a frame that names this daemon
  // instance. Any other frame may be a replay from before this daemon started, and its number would be too low.
  if (session.mark > 0 || poll.sessions.some((it) => namesUs(env, it))) {
    advanceReplaySequenceThreshold(context, session);
  }
  return null;
}

function admitFrame(context: HealthContextWithoutActions, poll: PollFrame): SessionRejection | null {
  const { env, state } = context;
  const { node, incarnation, sequence, sessions } = poll;
  const ours = sessions.find((it) => namesUs(env, it));
  const proof: LivenessProof = { namesUs: ours !== undefined, echoed: ours?.heard ?? 0, by: 'frame' };
  const refused = admitPeerIncarnation(context, node, incarnation, proof);
  const session = state.sessions[node]!;
  if (refused === 'unproven') session.claimedHeard = Math.max(session.claimedHeard, sequence);
  return refused;
}

function namesUs({ self, incarnation }: NodeEnvironment, session: PollSession): boolean {
  return session.node === self.name && session.incarnation === incarnation;
}

/** The evidence in an authentic message that its sender is live and that the message is not a replay. */
export interface LivenessProof {
  /**
   * Whether the message contains the ID of this node's current daemon instance, which a message recorded before its
   * start cannot.
   */
  namesUs: boolean;
  /**
   * The highest of this node's sequence numbers that the sender has received, in heartbeats or in poll frames according
   * to `by`.
   */
  echoed: number;
  by: 'beat' | 'frame';
}

export function admitPeerIncarnation(
  { env, state, now }: HealthContextWithoutActions,
  node: string,
  incarnation: string,
  proof: LivenessProof,
): SessionRejection | null {
  const session = (state.sessions[node] ??= newSession());
  const { accepted, retired } = session;
  if (accepted === incarnation) {
    if (session.claimed !== '' && isLater(proof, session.claimedFrom)) session.livesBeside = true;
    return null;
  }
  const isBack = retired.includes(incarnation);
  if (isBack && !isReplacedPeerDaemonStillAlive(state, node, proof)) return 'retired';
  if (!isBack && session.claimed !== incarnation) {
    session.claimed = incarnation;
    session.claimedHeard = 0;
    session.claimedFrom = sentSoFar(state, node);
    session.livesBeside = false;
  }
  if (!isBack) session.claimedAt = now;
  if (!isBack && (!proof.namesUs || (accepted !== '' && !isLater(proof, session.claimedFrom)))) return 'unproven';
  if (accepted !== '' && state.peers[node]?.health !== 'left') {
    const { heartbeatMs, nodeTimeoutMs } = env.cluster.timing;
    const isCopied = isBack || session.livesBeside;
    if (now - session.lastMessageAt < (isCopied ? nodeTimeoutMs : LIVE_WITHIN_INTERVALS * heartbeatMs)) {
      return isCopied ? 'copied' : 'unproven';
    }
  }
  replace(state, node, session, incarnation, isBack);
  session.acceptedAt = now;
  return null;
}

/**
 * Returns whether a peer's old daemon instance has received something that was sent after a new instance replaced it,
 * which proves that it is still running.
 */
export function isReplacedPeerDaemonStillAlive({ sessions }: HealthState, node: string, proof: LivenessProof): boolean {
  return isLater(proof, sessions[node]!.acceptedFrom);
}

/** Returns whether the sender has received a message that this node sent after the sequence numbers in `from`. */
function isLater({ namesUs, echoed, by }: LivenessProof, from: PeerSession['claimedFrom']): boolean {
  return namesUs && echoed > from[by];
}

function sentSoFar(state: HealthState, node: string): PeerSession['claimedFrom'] {
  return { beat: state.peers[node]?.sequence ?? 0, frame: raiseNicSequenceNumbersToMax(state) };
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
    accepted: '',
    acceptedAt: NEVER,
    acceptedFrom: from,
    heard: 0,
    lastMessageAt: NEVER,
    claimed: '',
    claimedFrom: from,
    claimedHeard: 0,
    livesBeside: false,
    retired: [],
    copy: null,
    mark: 0,
    markedAt: NEVER,
    settled: 0,
  };
}

/**
 * Raises every local NIC's sequence number to the highest of them, and returns it. Any later frame from any NIC then
 * has a higher number than all earlier frames.
 */
export function raiseNicSequenceNumbersToMax({ nics }: HealthState): number {
  const all = Object.values(nics);
  const highest = Math.max(0, ...all.map(({ sequence }) => sequence));
  for (const nic of all) nic.sequence = highest;
  return highest;
}

export function isReplacedPeerIncarnation(state: HealthState, node: string, incarnation: string): boolean {
  return state.sessions[node]?.retired.includes(incarnation) === true;
}

/** Discards the peer's NIC reports and sequence numbers, because they came from a daemon that is gone. */
function forgetPeer(state: HealthState, node: string): void {
  resetPeerHeartbeatState(state, node);
  delete state.quality?.lossyNets[node];
  const theirs = (key: string): boolean => key.startsWith(`${node}/`);
  for (const key of Object.keys(state.senders)) if (theirs(key)) delete state.senders[key];
  for (const net of Object.values(state.nets)) {
    for (const key of Object.keys(net.reports)) if (theirs(key)) delete net.reports[key];
  }
  for (const nic of Object.values(state.nics)) {
    for (const [key, heard] of Object.entries(nic.hears)) {
      if (theirs(key)) {
        heard.sequence = 0;
        heard.round = 0;
      }
    }
    for (const key of Object.keys(nic.expects)) if (theirs(key)) delete nic.expects[key];
  }
}

/**
 * Rejects a stale poll frame. The same frame reaches several local NICs, so each tracks its own last sequence number. A
 * number that any of them had seen one poll interval ago is stale on all, or a frame recorded on one NIC could be
 * replayed to another.
 */
function admitSequence(
  { env, state, now }: HealthContextWithoutActions,
  nic: NicState,
  key: NicKey,
  poll: PollFrame,
): PollSessionDropReason | null {
  const sender = (state.senders[key] ??= { mark: 0, markedAt: now, settled: 0, poller: false, polls: false });
  if (poll.sequence <= (nic.hears[key]?.sequence ?? 0) || poll.sequence <= sender.settled) return 'poll-stale';
  if (poll.sequence > sender.mark && now - sender.markedAt >= env.cluster.timing.pollMs) {
    sender.settled = sender.mark;
    sender.mark = poll.sequence;
    sender.markedAt = now;
  }
  return null;
}

/**
 * Builds the session list for this node's test frames on a network. For each peer, it names the verified daemon
 * instance and any new one that has yet to prove that it is live.
 */
export function listPeerSessionsForPollFrame(
  { env, state }: HealthContextWithoutActions,
  net: NetState,
): PollSession[] {
  const sessions: PollSession[] = [];
  let last = env.self.name;
  for (const { node } of net.members) {
    // The NICs of one node are adjacent in the list, so comparing with the previous entry skips duplicates.
    if (node === last || node === env.self.name) continue;
    last = node;
    const session = state.sessions[node];
    if (session === undefined) continue;
    if (session.claimed !== '') sessions.push({ node, incarnation: session.claimed, heard: session.claimedHeard });
    if (session.accepted !== '') sessions.push({ node, incarnation: session.accepted, heard: session.heard });
  }
  return sessions;
}
