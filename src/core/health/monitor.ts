/**
 * The health of every NIC of this node and of every other node. The only file of this stage that
 * others call.
 *
 *   host-observed, carrier-changed ─▶ link ──────────────┐
 *   counters-read ─▶ counter                             ▼
 *   frame-received ─▶ session ─▶ hearing ─▶ judgement ─▶ verdict ─▶ flap, readiness, poller
 *                        └▶ cabling            ▲
 *   echo-answered, probe replies ─▶ target ────┘
 *   woke ─▶ round ─▶ poller (light, full), expectation (a missed poll), judgement
 *
 *   datagram-received, serial-received ─▶ admission ─▶ session, path, reroute, peer ─▶ world.heard, testimony
 *   woke ─▶ heartbeat ─▶ peer (suspect, lost), reroute, path, stranger ─▶ beat
 *   speak ─▶ beat
 *
 * The intuition: while all is well, one NIC a node and net speaks up now and then, and everybody knows when its next
 * word is due. The first word that fails to come makes all of them speak, fast, and say whom they hear. Whoever is
 * then neither heard nor hears for a whole window, while others hear each other, is broken, and it is known which half
 * of it. Silence alone proves nothing.
 */
import type { Action } from '../action.js';
import { ETHERTYPE_POLL, etherTypeOf } from '../frame/ethernet.js';
import { isMacvlanName } from '../frame/macvlan.js';
import { decodePoll, POLL_LENGTH_MAX, senderIn, type PollDrop } from '../frame/poll.js';
import type { Poll } from '../frame/poll-content.js';
import { readMac } from '../frame/mac.js';
import type { Input, Ms } from '../input.js';
import type { World } from '../world.js';
import { takeDatagram, takeSerial } from './admission.js';
import { sight } from './cabling.js';
import { forgiveChecks, runChecks, takeResult } from './check.js';
import { hearOwnName, noteCopy } from './copy.js';
import { readCounters } from './counter.js';
import { expectNext, postpone } from './expectation.js';
import { bridgedNet } from './bridged.js';
import { beatOn, forgiveSilence, planBeats } from './heartbeat.js';
import { locatePaths } from './path.js';
import { bookFrame, bookRows, heardThereAt } from './hearing.js';
import { judgeLink } from './judgement.js';
import { hearKeys, reviewKeys, takeKeys, takenKeys } from './keys.js';
import { hearLate, hearLong } from './long-frame.js';
import { followPorts } from './lag-port.js';
import { observeLink, pollLink } from './link.js';
import { plan, replan } from './phase.js';
import { doubt, enterFull, send } from './poller.js';
import { reviewReadiness } from './readiness.js';
import { followLine } from './serial.js';
import { pollOn, verdictsChanged } from './round.js';
import { admit } from './session.js';
import { drop, FAR, NEVER, nicKey, type HealthState, type Context, type Moment } from './state.js';
import type { NetState, NicState, Verdict } from './nic-state.js';
import { answered, answerIn, restartTargets } from './target.js';
import { fullPollMs, graceMs } from './window.js';

export type { Verdict } from './nic-state.js';
export type { HealthState } from './state.js';
export { reachesTarget, reachOn, type Reach } from './reach.js';
export { takenKeys } from './keys.js';
export { checkText } from './check-text.js';
export { checkedPackages, checkVerdict } from './check.js';
export type { CheckVerdict } from '../frame/check-report.js';
export { livesUnheard, seesNoTarget } from './sign-of-life.js';
export { isSecond } from './copy.js';
export { start } from './start.js';
export { followFile } from './next-file.js';
export { leave, netUp, nodeOfMac, peer, setRevisionWord, setWords, speak, type PeerView } from './voice.js';
export { status, type HealthNetStatus, type HealthNicStatus, type HealthStatus } from './status.js';

/** With more nets, to be woken once too often costs less than to look at all of them with each frame. */
const EXACT_NETS_MAX = 16;

/** Infinity: never. */
export function deadline(_world: World, state: HealthState): Ms {
  const dueAt = Math.min(state.dueAt, state.beatDueAt, state.checks.dueAt);
  return dueAt >= FAR ? Infinity : dueAt;
}

/** What is decided of an own NIC; one that is not in the cluster file is missing. */
export function verdict(state: HealthState, nic: string): Verdict {
  return state.nics[nic]?.verdict ?? { health: 'down', reason: 'missing', since: 0, rank: 4, holdUntil: NEVER };
}

/** Full polling of one net, or of all, for at least one window. Its first frames go out at the next wake-up, which is due. */
export function pollNow(context: Context, name?: string): void {
  const { world, state, now } = context;
  for (const net of Object.values(state.nets)) {
    if (name !== undefined && net.name !== bridgedNet(world, name)) continue;
    const windowMs = (world.cluster.timing.pollMisses + 2) * fullPollMs(world);
    enterFull(context, net, windowMs, 'operator', {});
    net.pollDueAt = now;
    plan(state, net);
  }
}

function answerPollNow(context: Context, id: number, name: string | undefined): void {
  const { world, out } = context;
  const known = world.self.nets.map(({ net }) => net);
  if (name !== undefined && !known.includes(name)) {
    const text = `this node has no net ${name}; it has ${known.join(', ')}`;
    out.push({ kind: 'answer-operator', id, answer: { ok: false, text } });
    return;
  }
  pollNow(context, name);
  out.push({ kind: 'answer-operator', id, answer: { ok: true, text: `full polling of ${name ?? known.join(', ')}` } });
}

export function take(world: World, state: HealthState, now: Ms, input: Input, out: Action[]): void {
  const context = { world, state, now, out };
  switch (input.kind) {
    case 'file-taken':
      pathsChanged(context);
      return;
    case 'host-observed':
      for (const nic of [...input.nics.map((it) => it.nic), ...input.missing]) takeObservation(context, nic);
      pathsChanged(context);
      return;
    case 'carrier-changed': {
      const nic = state.nics[input.nic];
      if (nic === undefined) return drop(state, 'unknown-nic');
      let changed = false;
      // What was lost and regained between two looks was both.
      for (const link of input.state === 'blinked' ? (['down', 'up'] as const) : [input.state]) {
        if (!pollLink(nic, link, now)) continue;
        linkChanged(context, nic);
        changed = true;
      }
      if (changed) pathsChanged(context);
      return;
    }
    case 'counters-read':
      readCounters(context, input.counters, world.cluster.timing.pollMs);
      return;
    case 'frame-received':
      takeFrame(context, input.nic, input.bytes);
      return;
    case 'datagram-received':
      takeDatagram(context, input);
      return;
    case 'serial-received':
      takeSerial(context, input.bytes);
      return;
    case 'serial-changed':
      followLine(state, input);
      pathsChanged(context);
      return;
    case 'echo-answered': {
      const nic = state.nics[input.nic];
      if (nic === undefined) drop(state, 'unknown-nic');
      else takeAnswer(context, nic, input.target, 'echo');
      return;
    }
    case 'check-answered':
      takeResult(context, input);
      return;
    case 'keys-read':
      takeKeys(context, input);
      return;
    case 'stalled':
      takeStall(context);
      forgiveChecks(context);
      forgiveSilence(context, input.forMs);
      planBeats(context);
      return;
    case 'woke':
      pollOn(context);
      beatOn(context);
      runChecks(context);
      reviewKeys(context);
      return;
    case 'operator-asked':
      if (input.request.ask === 'poll-now') answerPollNow(context, input.id, input.request.net);
      return;
    case 'stop-asked':
      state.stopping = input.how === 'stop';
      return;
    case 'started':
    case 'host-changed':
    case 'persisted':
    case 'arbiter-answered':
    case 'agent-exited':
    case 'program-changed':
    case 'program-unsent':
    case 'watchdog-changed':
    case 'equipment-seen':
    case 'listeners-changed':
    case 'listeners-ready':
    case 'agents-described':
    case 'gate-written':
    case 'gate-lost':
    case 'file-read':
      return;
  }
}

/** Where the own addresses lie may have changed. */
function pathsChanged(context: Context): void {
  locatePaths(context);
  planBeats(context);
}

function takeObservation(context: Context, name: string): void {
  const { world, state, now, out } = context;
  const nic = state.nics[name];
  // A macvlan is as well as its NIC.
  if (nic === undefined) return isMacvlanName(name) ? undefined : drop(state, 'unknown-nic');
  followPorts(state, nic, world.host[name]?.ports, now, out);
  if (observeLink(nic, world.host[name], now)) linkChanged(context, nic);
  else reviewReadiness(context, state.nets[nic.net]!);
}

function linkChanged(context: Context, nic: NicState): void {
  const { state } = context;
  const net = state.nets[nic.net]!;
  judgeLink(context, nic);
  verdictsChanged(context, net);
}

function takeFrame(context: Context, name: string, bytes: Uint8Array): void {
  const { world, state } = context;
  const nic = state.nics[name];
  if (nic === undefined) return drop(state, 'unknown-nic');
  if (etherTypeOf(bytes) !== ETHERTYPE_POLL) {
    if (!hasAny(nic.targets)) return;
    const target = answerIn(context, nic, bytes);
    if (target !== null) takeAnswer(context, nic, target, 'probe');
    return;
  }
  const poll = readPoll(context, bytes);
  if (typeof poll === 'string') return drop(state, poll);
  const key = nicKey(poll.node, poll.nic);
  if (state.netOf[key] === undefined) return drop(state, 'poll-unknown-sender');
  // Of a long frame nothing is known before small ones of its sender came, by which it could be told from one that is played back.
  if (bytes.length > POLL_LENGTH_MAX && nic.hears[key] === undefined) return;
  const refused = admit(context, nic, key, poll);
  if (refused === 'poll-copied') noteCopy(context, poll.node, { nic: poll.nic, mac: readMac(bytes, 6) });
  if (refused === 'poll-stale' && bytes.length > POLL_LENGTH_MAX) hearLate(context, nic, key, poll);
  if (refused === 'poll-foreign-incarnation') hearOwnName(context, poll, readMac(bytes, 6));
  if (refused !== null) return drop(state, refused);
  hearPollKeys(context, poll);
  if (poll.net !== nic.net) return sight(context, nic, poll);
  if (state.netOf[key] !== nic.net) return drop(state, 'poll-unknown-sender');
  if (poll.node !== world.self.name) state.macs[key] = readMac(bytes, 6);
  if (bytes.length > POLL_LENGTH_MAX) return hearLong(context, nic, key, poll, bytes.length);
  takePoll(context, nic, key, poll);
}

function hasAny(record: Readonly<Record<string, unknown>>): boolean {
  for (const _ in record) return true;
  return false;
}

/** Heartbeats tell more, and in order; frames tell of those that send none, and at first. */
function hearPollKeys({ state, now }: Moment, { node, keys }: Poll): void {
  const peer = state.peers[node];
  if (peer !== undefined && (peer.paths.length === 0 || peer.keys.length === 0)) hearKeys(peer, keys, now);
}

function readPoll(context: Moment, bytes: Uint8Array): Poll | PollDrop {
  const { world, state } = context;
  return ownPoll(context, bytes) ?? decodePoll(bytes, state.clusterTag, world.seal, takenKeys(state));
}

/** A frame that we have just sent, byte for byte, needs no seal to be believed: most frames of an idle net are such. */
function ownPoll({ world, state }: Moment, bytes: Uint8Array): Poll | null {
  const sent = state.nics[senderIn(bytes, world.self.name) ?? '']?.sent;
  if (sent == null || bytes.length < sent.text.length) return null;
  for (let i = 0; i < sent.text.length; i++) if (bytes[i] !== sent.text.charCodeAt(i)) return null;
  return sent.poll;
}

function takePoll(context: Context, nic: NicState, key: string, poll: Poll): void {
  const { world, state, now } = context;
  const net = state.nets[nic.net]!;
  const { pollMs } = world.cluster.timing;
  const isNew = bookFrame(context, nic, key, poll);
  const isOwn = poll.node === world.self.name;
  if (!isOwn && poll.kind !== 'answer') takeRows(context, net, key, poll);
  if (!isOwn && poll.asks) {
    net.askedUntil = now + 2 * pollMs;
    if (net.polling === 'light') enterFull(context, net, 0, 'asked', { by: key });
  }
  if (isNew && isNews(state, nic, isOwn ? poll.nic : null))
    doubt(context, net, 'heard-again', { nic: nic.key, heard: key });
  expectNext(context, net, nic, key, poll);
  if (isOwn && poll.kind === 'poll' && poll.nic === net.poller && net.polling === 'light')
    send(context, net, nic, 'answer');
  if (world.self.nets.length <= EXACT_NETS_MAX) replan(state);
  else plan(state, net);
}

function takeRows(context: Context, net: NetState, by: string, poll: Poll): void {
  const { state } = context;
  for (const name of net.nics)
    if (state.nics[name]!.verdict.reason === 'mute') return takeRowsOfMute(context, net, by, poll);
  bookRows(context, net, poll);
}

/** A mute NIC cannot know by itself that it is heard again: whoever hears it says so. */
function takeRowsOfMute(context: Context, net: NetState, by: string, poll: Poll): void {
  const { world, state } = context;
  const mute = net.nics.map((name) => state.nics[name]!).filter(({ verdict }) => verdict.reason === 'mute');
  const before = mute.map(({ key }) => heardThereAt(net, poll.node, key));
  bookRows(context, net, poll);
  const longAgo = 2 * (world.cluster.timing.pollMs + graceMs(world));
  const again = mute.find(({ key }, i) => heardThereAt(net, poll.node, key) - before[i]! > longAgo);
  if (again) doubt(context, net, 'heard-again', { nic: by, heard: again.key });
}

/** A word after a long silence matters where a verdict stands that it may change. */
function isNews(state: HealthState, nic: NicState, ownSender: string | null): boolean {
  const plain = ({ verdict: { health, reason } }: NicState): boolean => health === 'up' && reason === undefined;
  return !plain(nic) || (ownSender !== null && !plain(state.nics[ownSender]!));
}

function takeAnswer(context: Context, nic: NicState, target: string, to: 'echo' | 'probe'): void {
  const { state } = context;
  const net = state.nets[nic.net]!;
  if (!answered(context, nic, target, to)) return;
  doubt(context, net, 'target-answers', { nic: nic.key, target });
  plan(state, net);
}

/** Silence during the own stall is evidence against nobody. */
function takeStall(context: Moment): void {
  const { state, now } = context;
  for (const net of Object.values(state.nets)) {
    postpone(context, net);
    for (const name of net.nics) {
      const nic = state.nics[name]!;
      nic.windowFrom = now;
      restartTargets(nic);
    }
  }
}
