/**
 * Which datagrams count as heartbeats: cheapest checks first, each refusal a named reason. Nothing is kept of a bad one
 * but its count; where many come, an alarm says from whom.
 *
 *   length, magic, version, cluster ─▶ addresses ─▶ names ─▶ incarnation, replay ─▶ seal ─▶ proof ─▶ file ─▶ duplicate
 */
import type { HealthDrop } from '../cause.js';
import { checkNames, checkStart, incarnationIn, readBeat, sequenceIn, type Beat } from '../frame/heartbeat.js';
import {
  checkShortBeat,
  decodeShortBeat,
  lineText,
  openShortBeat,
  shortBeatIncarnation,
  shortBeatSequence,
} from '../frame/short-beat.js';
import { CHECK_REPORT } from '../frame/check-report.js';
import { CLOCK } from '../frame/clock.js';
import { keyWordIn } from '../frame/key-word.js';
import { isMail, type Part } from '../frame/part.js';
import type { Input } from '../input.js';
import type { World } from '../world.js';
import { bridgedNet } from './bridged.js';
import { challenge, digestOf, OWN_KINDS, sendBeat } from './beat.js';
import { takeClock } from './clock-rate.js';
import { takeCheckReport } from './check.js';
import { noteCopy } from './copy.js';
import { planPeer } from './heartbeat.js';
import { hearKeys, takenKeys } from './keys.js';
import { judgePath } from './path.js';
import { heardBeat } from './peer.js';
import { markSeen, wasSeen } from './replay.js';
import { forgetPublicSilence, heardPrivately, isRerouted } from './reroute.js';
import { admitSession, isRetired, livesOn, type Proof } from './session.js';
import { drop, type Context, type Moment } from './state.js';
import type { PeerState, PathState } from './peer-state.js';
import { takeTestimony } from './testimony.js';

export type Datagram = Extract<Input, { kind: 'datagram-received' }>;

export function takeDatagram(context: Context, datagram: Datagram): void {
  const { world, state, now } = context;
  const { bytes } = datagram;
  const bad = checkStart(bytes, state.clusterTag);
  if (bad === 'heartbeat-other-cluster') state.otherClusterAt = now;
  if (bad !== null) return drop(state, bad);
  const path = pathOf(context, datagram);
  if (typeof path === 'string') return drop(state, path);
  const peer = state.peers[path.peer]!;
  const misnamed = checkNames(bytes, peer.node, world.self.name, path.net);
  if (misnamed !== null) return drop(state, misnamed);
  const accepted = state.sessions[peer.node]?.accepted ?? '';
  const incarnation = incarnationIn(bytes, accepted);
  const isPresent = accepted === incarnation;
  if (isPresent && wasSeen(path.seen, sequenceIn(bytes))) return drop(state, 'heartbeat-replayed');
  const { sealedWith } = peer;
  const beat = unseal(context, peer, path, incarnation, bytes);
  if (isRetired(state, peer.node, incarnation) && !isAlive(context, peer, beat)) {
    peer.sealedWith = sealedWith;
    return drop(state, 'heartbeat-retired');
  }
  if (beat === 'heartbeat-seal' || beat === 'heartbeat-key') {
    peer.badSeals++;
    peer.badSealAt = now;
  }
  if (typeof beat === 'string') return drop(state, beat);
  peer.badSeals = 0;
  takeBeat(context, peer, path, incarnation, sequenceIn(bytes), beat);
}

/** As `takeDatagram`. The line itself says from whom; it may be joined to another node, or to itself. */
export function takeSerial(context: Context, bytes: Uint8Array): void {
  const { world, state, now } = context;
  const path = Object.values(state.paths).find(({ kind }) => kind === 'serial');
  if (path === undefined) return drop(state, 'serial-without-line');
  const bad = checkShortBeat(bytes);
  if (bad !== null) return drop(state, bad);
  const peer = state.peers[path.peer]!;
  const incarnation = shortBeatIncarnation(bytes);
  if (incarnation === world.incarnation) {
    state.serial.ownAt = now;
    return drop(state, 'serial-looped');
  }
  // Over the line alone nobody comes back: it says less, and nets are tried first.
  if (isRetired(state, peer.node, incarnation)) return drop(state, 'heartbeat-retired');
  const sequence = shortBeatSequence(bytes);
  const isPresent = state.sessions[peer.node]?.accepted === incarnation;
  if (isPresent && wasSeen(path.seen, sequence)) return drop(state, 'heartbeat-replayed');
  const channel = { cluster: world.cluster.name, source: peer.node, destination: world.self.name, incarnation };
  const text = lineText(channel);
  let plain: Uint8Array | null = null;
  for (const key of takenKeys(state)) {
    plain = openShortBeat(bytes, text, world.cipher, key);
    if (plain !== null) peer.sealedWith = key;
    if (plain !== null) break;
  }
  if (plain === null) {
    peer.badSeals++;
    peer.badSealAt = now;
    return drop(state, 'heartbeat-seal');
  }
  const beat = decodeShortBeat(plain);
  if (beat === null) return drop(state, 'heartbeat-malformed');
  peer.badSeals = 0;
  takeBeat(context, peer, path, incarnation, sequence, beat);
}

/** By net of the NIC and both addresses: all must be as the cluster file says. */
function pathOf({ world, state }: Moment, { nic, to, from }: Datagram): PathState | HealthDrop {
  const net = state.nics[nic]?.net;
  if (net === undefined) return 'heartbeat-unknown-nic';
  let known = false;
  for (const key in state.paths) {
    const path = state.paths[key]!;
    if (path.to !== from) continue;
    if (path.from === to && bridgedNet(world, path.net) === net) return path;
    known = true;
  }
  return known ? 'heartbeat-wrong-net' : 'heartbeat-unknown-node';
}

function unseal(
  { world, state }: Moment,
  peer: PeerState,
  { net }: PathState,
  incarnation: string,
  bytes: Uint8Array,
): Beat | 'heartbeat-key' | 'heartbeat-seal' | 'heartbeat-malformed' {
  const channel = { cluster: world.cluster.name, source: peer.node, destination: world.self.name, net, incarnation };
  const read = readBeat(bytes, channel, world.cipher, takenKeys(state));
  if (typeof read === 'string') return read;
  peer.sealedWith = read.key;
  return read.beat ?? 'heartbeat-malformed';
}

function proofOf({ incarnation }: World, { accepted, claimed, echo }: Beat): Proof {
  const namesUs = accepted === incarnation || claimed === incarnation;
  return { namesUs, echoed: accepted === incarnation ? echo.sequence : 0, by: 'beat' };
}

/** Of one that was replaced: what it says was no recording. */
function isAlive({ world, state }: Moment, { node }: PeerState, beat: ReturnType<typeof unseal>): boolean {
  return typeof beat !== 'string' && livesOn(state, node, proofOf(world, beat));
}

function takeBeat(
  context: Context,
  peer: PeerState,
  path: PathState,
  incarnation: string,
  sequence: number,
  beat: Beat,
): void {
  const { world, state, now } = context;
  const isNewClaim = state.sessions[peer.node]?.claimed !== incarnation;
  const refused = admitSession(context, peer.node, incarnation, proofOf(world, beat));
  if (refused === 'unproven' && isNewClaim) challenge(context, peer, path);
  if (refused === 'copied') noteCopy(context, peer.node);
  if (refused !== null) return drop(state, `heartbeat-${refused}`);
  const isNewest = sequence > peer.seen.highest;
  if (isNewest) {
    state.sessions[peer.node]!.wordAt = now;
    hearKeys(peer, keyWordIn(beat.parts, peer.sealedWith), now);
  }
  heardOver(context, peer, path, sequence, beat);
  if (!digestOf(world).startsWith(beat.digest)) {
    peer.otherFileAt = now;
    for (const part of beat.parts) if (isMail(part)) world.mail.push({ node: peer.node, part });
    return drop(state, 'heartbeat-other-file');
  }
  // Each copy, for the way that brought the first may not lead back.
  if (beat.asks) sendBeat(context, peer, [], path);
  if (wasSeen(peer.seen, sequence)) return drop(state, 'heartbeat-duplicate');
  markSeen(peer.seen, sequence);
  if (isNewest) takeFlags(context, peer, beat);
  heardBeat(context, peer, isNewest ? beat.left : peer.health === 'left');
  judgePath(context, path);
  handOn(context, peer, incarnation, sequence, beat, isNewest);
  if (!beat.asks && beat.accepted !== world.incarnation) sendBeat(context, peer, [], path);
  planPeer(context, peer);
}

/** Whatever its content: the way works in this direction, and maybe in the other. */
function heardOver(context: Context, peer: PeerState, path: PathState, sequence: number, beat: Beat): void {
  const { world, now } = context;
  markSeen(path.seen, sequence);
  path.heardAt = now;
  path.silentFrom = now;
  const { sequence: echoed, agoMs } = beat.echo;
  const isOurs = beat.accepted === world.incarnation && echoed > 0 && echoed <= peer.sequence;
  if (isOurs) path.echoedAt = Math.max(path.echoedAt, now - agoMs);
  if (path.kind === 'private') heardPrivately(context, peer);
  if (path.state === 'down') judgePath(context, path);
}

function takeFlags(context: Moment, peer: PeerState, beat: Beat): void {
  const { now } = context;
  const before = isRerouted(peer);
  peer.asksReroute = beat.rerouted;
  if (!before && isRerouted(peer)) {
    forgetPublicSilence(context, peer);
    peer.dueAt = Math.min(peer.dueAt, now);
  }
}

function handOn(
  context: Context,
  peer: PeerState,
  incarnation: string,
  sequence: number,
  beat: Beat,
  isNewest: boolean,
): void {
  const { world, state, now, out } = context;
  const answersUs = beat.accepted === world.incarnation;
  const parts: Part[] = [];
  for (const part of beat.parts)
    if (isMail(part)) world.mail.push({ node: peer.node, part });
    else if (part.kind >= OWN_KINDS) parts.push(part);
    else if (part.kind === CHECK_REPORT) {
      if (isNewest) takeCheckReport(context, peer.node, part.bytes);
    } else if (part.kind === CLOCK) takeClock(state, peer, part, answersUs, now, out);
    else takeTestimony(context, peer, part);
  world.heard.push({ node: peer.node, incarnation, sequence, parts });
}
