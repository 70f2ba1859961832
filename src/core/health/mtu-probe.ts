/**
 * Detects links that pass only small frames. With a damaged cable or a switch port with a smaller MTU, the service
 * hangs while the small poll frames still get through. Each NIC therefore periodically sends an MTU-sized frame, which
 * older daemons drop.
 *
 *   in    the NIC gets a sender's small frames but none of its large ones, while another local NIC gets both
 *   out   another local NIC gets the NIC's small frames but none of its large ones, while both get a third NIC's large frames
 *
 * Both findings require another local NIC that does better. Without one, the cause is common to all, such as a switch
 * or peers with a different MTU.
 */
import { encodePoll, padPoll, POLL_MULTICAST_MAC, POLL_LENGTH_MAX } from '../wire/poll.js';
import type { PollFrame } from '../wire/poll-content.js';
import { ETHERNET_HEADER_LENGTH } from '../wire/ethernet.js';
import type { Ms } from '../input.js';
import type { NodeContext } from '../world.js';
import { bridgedNetConfig } from './bridged.js';
import { keyForMulticast, buildKeyReport } from './keys.js';
import {
  nicsWithCarrier,
  NEVER,
  type HealthState,
  type HealthContext,
  type HealthContextWithoutActions,
} from './state.js';
import type { NetState, NicState, NicKey, MtuProbeState } from './nic-state.js';
import { setNicVerdict } from './verdict.js';
import { missedFramesThreshold, pollGraceMs, worstRecordedFrameLossRate } from './window.js';

/** The number of normal poll intervals between two MTU-sized test frames from a NIC. */
const EVERY_POLLS = 25;
/** The largest MTU for which the drivers can send and receive frames. */
const MTU_MAX = 9216;

const everyMs = ({ cluster }: NodeContext): Ms => EVERY_POLLS * cluster.timing.pollMs;

function mtuProbeState(nic: NicState): MtuProbeState {
  return (nic.long ??= { passed: 0, of: {}, unheard: 0, echoed: null, fails: null });
}

/**
 * Returns whether any node has two NICs on the network. Otherwise there is no alternative NIC, and probing is
 * pointless.
 */
function hasNodeWithTwoNics({ members }: NetState): boolean {
  return members.some(({ node }, i) => members[i + 1]?.node === node);
}

/**
 * Evaluates and sends the network's MTU probes if they are due. It is called with the network's polls, and returns
 * whether any verdict changed.
 */
export function runMtuProbes(context: HealthContext, net: NetState): boolean {
  const { world, state, now } = context;
  if (now < (net.longDueAt ?? 0) || !hasNodeWithTwoNics(net)) return false;
  const isFirst = net.longDueAt === undefined;
  net.longDueAt = now + everyMs(world);
  if (isFirst) return false;
  let changed = false;
  for (const nic of nicsWithCarrier(state, net)) {
    review(context, net, nic);
    changed = updateVerdict(context, nic) || changed;
  }
  for (const nic of nicsWithCarrier(state, net)) send(context, nic);
  return changed;
}

function send({ world, state, out }: HealthContext, nic: NicState): void {
  const observed = world.host[nic.nic];
  const length = Math.min(observed?.mtu ?? 0, MTU_MAX) + ETHERNET_HEADER_LENGTH;
  if (observed === undefined || length <= POLL_LENGTH_MAX) return;
  const key = keyForMulticast(state);
  const poll: PollFrame = {
    kind: 'answer',
    asks: false,
    poller: false,
    incarnation: world.incarnation,
    sequence: ++nic.sequence,
    round: nic.round,
    node: world.self.name,
    nic: nic.nic,
    net: nic.net,
    keys: buildKeyReport(state, key),
    sessions: [],
    rows: [],
  };
  const bytes = encodePoll(poll, world.cluster.name, POLL_MULTICAST_MAC, observed.mac, world.seal, key);
  mtuProbeState(nic).echoed = false;
  out.push({ kind: 'send-frame', nic: nic.nic, bytes: padPoll(bytes, length) });
}

/** Handles an authenticated MTU probe. The frame carries no information beyond the fact that it arrived. */
export function handleMtuProbe(
  context: HealthContextWithoutActions,
  nic: NicState,
  key: NicKey,
  poll: PollFrame,
  length: number,
): void {
  const { world, state } = context;
  const { sequence } = poll;
  nic.hears[key]!.sequence = sequence;
  note(context, nic, key, poll);
  for (const other of siblings(state, nic)) {
    if (other.key === key || !receivesSmallFrames(context, other, key)) continue;
    if ((world.host[other.nic]?.mtu ?? 0) + ETHERNET_HEADER_LENGTH < length) continue;
    const its = (mtuProbeState(other).of[key] ??= { at: NEVER, sequence: 0, missed: 0 });
    if (its.sequence >= sequence) continue;
    its.sequence = sequence;
    its.missed++;
  }
}

/**
 * Handles an MTU probe that smaller frames have overtaken. It still counts as received, but only once and within one
 * poll interval. A later or repeated copy is a replay.
 */
export function handleLateMtuProbe(
  context: HealthContextWithoutActions,
  nic: NicState,
  key: NicKey,
  poll: PollFrame,
): void {
  const { sequence } = poll;
  const known = nic.long?.of[key] ?? { sequence: 0, missed: 0 };
  if (sequence <= (context.state.senders[key]?.settled ?? 0)) return;
  const isNew = sequence > known.sequence || (sequence === known.sequence && known.missed > 0);
  if (isNew) note(context, nic, key, poll);
}

function note(
  { world, state, now }: HealthContextWithoutActions,
  nic: NicState,
  key: NicKey,
  { node, nic: sender, sequence }: PollFrame,
): void {
  mtuProbeState(nic).of[key] = { at: now, sequence, missed: 0 };
  const own = node === world.self.name ? state.nics[sender] : undefined;
  if (own) mtuProbeState(own).echoed = true;
}

function siblings(state: HealthState, nic: NicState): NicState[] {
  return nicsWithCarrier(state, state.nets[nic.net]!).filter((other) => other !== nic);
}

function receivesSmallFrames({ world, now }: HealthContextWithoutActions, nic: NicState, key: NicKey): boolean {
  const heard = nic.hears[key];
  return heard !== undefined && now - heard.at < 2 * (world.cluster.timing.pollMs + pollGraceMs(world));
}

/** Returns whether the NIC received an MTU probe from that sender within the last `turns` probe intervals. */
function receivesLargeFrames(
  { world, now }: HealthContextWithoutActions,
  nic: NicState,
  key: NicKey,
  turns: number,
): boolean {
  return now - (nic.long?.of[key]?.at ?? NEVER) < (turns + 0.5) * everyMs(world);
}

/** Updates the NIC's findings from the MTU probes received so far. */
function review(context: HealthContextWithoutActions, net: NetState, nic: NicState): void {
  const { world, state } = context;
  const long = mtuProbeState(nic);
  const others = siblings(state, nic);
  const thirds = Object.keys(long.of).filter((key) => !others.some((other) => other.key === key));
  const observer = others.find(
    (other) =>
      receivesSmallFrames(context, other, nic.key) &&
      thirds.some((key) => [nic, other].every((one) => receivesLargeFrames(context, one, key, 1))),
  );
  if (long.echoed === true) long.unheard = 0;
  else if (long.echoed === false && observer) long.unheard++;
  const needed = missedFramesThreshold(world, Math.max(...nicsWithCarrier(state, net).map(worstRecordedFrameLossRate)));
  const hears = thirds.some((key) => receivesLargeFrames(context, nic, key, needed));
  const missing = thirds.find((key) => long.of[key]!.missed >= needed);
  if (missing !== undefined && !hears) long.fails = { way: 'in', of: missing, frames: long.of[missing]!.missed };
  else if (observer && long.unheard >= needed) long.fails = { way: 'out', of: observer.key, frames: long.unheard };
  // Require several successes in a row, because a damaged cable lets an occasional large frame through.
  long.passed =
    long.echoed !== false && thirds.some((key) => receivesLargeFrames(context, nic, key, 1)) ? long.passed + 1 : 0;
  if (long.passed >= needed) long.fails = null;
}

/** Adds or removes the `small-frames` qualifier in the verdict of a NIC that is up. Returns whether the verdict changed. */
function updateVerdict(context: HealthContext, nic: NicState): boolean {
  const { world } = context;
  const { health, reason } = nic.verdict;
  const fails = nic.long?.fails ?? null;
  if (health !== 'up' || (fails !== null) === (reason === 'small-frames')) return false;
  // If the NIC is already marked as up with another defect, keep that mark, which is just as serious as `small-frames`.
  // The NIC is evaluated again when that defect ends.
  if (fails !== null && reason !== undefined && reason !== 'unproven') return false;
  const note = caveatForFailedMtuProbes(nic);
  return setNicVerdict(context, bridgedNetConfig(world, nic.net), nic, 'up', note, note ?? 'long-frames-pass', {
    ...fails,
  });
}

/**
 * Returns the qualifier `small-frames` if MTU-sized frames do not get through the NIC. It is used for a NIC that is up
 * and has no other defect.
 */
export function caveatForFailedMtuProbes(nic: NicState): 'small-frames' | undefined {
  return nic.long?.fails ? 'small-frames' : undefined;
}
