/**
 * A damaged cable, or a switch port with a smaller MTU, may pass small frames only: the service hangs, and polls, which are small,
 * go on. So each NIC sends one as long as its MTU now and then. An older daemon drops what is so long.
 *
 *   in    of one whose small frames it hears a NIC hears no long one, while a sibling does
 *   out   a sibling that hears the small frames of a NIC hears none of its long ones, while both hear the long ones of a third
 *
 * Both ask for a sibling that does better. Where there is none the cause is common to all: a switch, or members with another MTU.
 */
import { encodePoll, padPoll, POLL_GROUP, POLL_LENGTH_MAX } from '../frame/poll.js';
import type { Poll } from '../frame/poll-content.js';
import { ETHERNET_HEADER_LENGTH } from '../frame/ethernet.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { netOf } from './bridged.js';
import { keyToAll, keyWord } from './keys.js';
import { carryingNics, NEVER, type HealthState, type Context, type Moment } from './state.js';
import type { NetState, NicState, NicKey, LongState } from './nic-state.js';
import { become } from './verdict.js';
import { framesNeeded, graceMs, heldLoss } from './window.js';

/** Of light polls, from one long frame of a NIC to its next. */
const EVERY_POLLS = 25;
/** What the drivers send and take. */
const MTU_MAX = 9216;

const everyMs = ({ cluster }: World): Ms => EVERY_POLLS * cluster.timing.pollMs;

function longOf(nic: NicState): LongState {
  return (nic.long ??= { passed: 0, of: {}, unheard: 0, echoed: null, fails: null });
}

/** Is one of the net's nodes there with two NICs, of which one may be better? */
function isOfUse({ members }: NetState): boolean {
  return members.some(({ node }, i) => members[i + 1]?.node === node);
}

/** With the polls of the net. Returns whether a verdict changed. */
export function pollLong(context: Context, net: NetState): boolean {
  const { world, state, now } = context;
  if (now < (net.longDueAt ?? 0) || !isOfUse(net)) return false;
  const isFirst = net.longDueAt === undefined;
  net.longDueAt = now + everyMs(world);
  if (isFirst) return false;
  let changed = false;
  for (const nic of carryingNics(state, net)) {
    review(context, net, nic);
    changed = follow(context, nic) || changed;
  }
  for (const nic of carryingNics(state, net)) send(context, nic);
  return changed;
}

function send({ world, state, out }: Context, nic: NicState): void {
  const observed = world.host[nic.nic];
  const length = Math.min(observed?.mtu ?? 0, MTU_MAX) + ETHERNET_HEADER_LENGTH;
  if (observed === undefined || length <= POLL_LENGTH_MAX) return;
  const key = keyToAll(state);
  const poll: Poll = {
    kind: 'answer',
    asks: false,
    poller: false,
    incarnation: world.incarnation,
    sequence: ++nic.sequence,
    round: nic.round,
    node: world.self.name,
    nic: nic.nic,
    net: nic.net,
    keys: keyWord(state, key),
    sessions: [],
    rows: [],
  };
  const bytes = encodePoll(poll, world.cluster.name, POLL_GROUP, observed.mac, world.seal, key);
  longOf(nic).echoed = false;
  out.push({ kind: 'send-frame', nic: nic.nic, bytes: padPoll(bytes, length) });
}

/** A long frame came, of one that is who it says. It tells nothing but that it came. */
export function hearLong(context: Moment, nic: NicState, key: NicKey, poll: Poll, length: number): void {
  const { world, state } = context;
  const { sequence } = poll;
  nic.hears[key]!.sequence = sequence;
  note(context, nic, key, poll);
  for (const other of siblings(state, nic)) {
    if (other.key === key || !hearsSmall(context, other, key)) continue;
    if ((world.host[other.nic]?.mtu ?? 0) + ETHERNET_HEADER_LENGTH < length) continue;
    const its = (longOf(other).of[key] ??= { at: NEVER, sequence: 0, missed: 0 });
    if (its.sequence >= sequence) continue;
    its.sequence = sequence;
    its.missed++;
  }
}

/**
 * Small frames have overtaken it: it tells nothing else any more, but it has come. Once, and within a poll: what comes later, or again, is
 * played back.
 */
export function hearLate(context: Moment, nic: NicState, key: NicKey, poll: Poll): void {
  const { sequence } = poll;
  const known = nic.long?.of[key] ?? { sequence: 0, missed: 0 };
  if (sequence <= (context.state.senders[key]?.settled ?? 0)) return;
  const isNew = sequence > known.sequence || (sequence === known.sequence && known.missed > 0);
  if (isNew) note(context, nic, key, poll);
}

function note({ world, state, now }: Moment, nic: NicState, key: NicKey, { node, nic: sender, sequence }: Poll): void {
  longOf(nic).of[key] = { at: now, sequence, missed: 0 };
  const own = node === world.self.name ? state.nics[sender] : undefined;
  if (own) longOf(own).echoed = true;
}

function siblings(state: HealthState, nic: NicState): NicState[] {
  return carryingNics(state, state.nets[nic.net]!).filter((other) => other !== nic);
}

function hearsSmall({ world, now }: Moment, nic: NicState, key: NicKey): boolean {
  const heard = nic.hears[key];
  return heard !== undefined && now - heard.at < 2 * (world.cluster.timing.pollMs + graceMs(world));
}

/** Did it hear a long frame of that one within so many turns? */
function hearsLong({ world, now }: Moment, nic: NicState, key: NicKey, turns: number): boolean {
  return now - (nic.long?.of[key]?.at ?? NEVER) < (turns + 0.5) * everyMs(world);
}

/** What the long frames so far say of one NIC. */
function review(context: Moment, net: NetState, nic: NicState): void {
  const { world, state } = context;
  const long = longOf(nic);
  const others = siblings(state, nic);
  const thirds = Object.keys(long.of).filter((key) => !others.some((other) => other.key === key));
  const witness = others.find(
    (other) =>
      hearsSmall(context, other, nic.key) &&
      thirds.some((key) => [nic, other].every((one) => hearsLong(context, one, key, 1))),
  );
  if (long.echoed === true) long.unheard = 0;
  else if (long.echoed === false && witness) long.unheard++;
  const needed = framesNeeded(world, Math.max(...carryingNics(state, net).map(heldLoss)));
  const hears = thirds.some((key) => hearsLong(context, nic, key, needed));
  const missing = thirds.find((key) => long.of[key]!.missed >= needed);
  if (missing !== undefined && !hears) long.fails = { way: 'in', of: missing, frames: long.of[missing]!.missed };
  else if (witness && long.unheard >= needed) long.fails = { way: 'out', of: witness.key, frames: long.unheard };
  // A damaged cable lets one through now and then.
  long.passed = long.echoed !== false && thirds.some((key) => hearsLong(context, nic, key, 1)) ? long.passed + 1 : 0;
  if (long.passed >= needed) long.fails = null;
}

/** The verdict of one that is up says so. */
function follow(context: Context, nic: NicState): boolean {
  const { world } = context;
  const { health, reason } = nic.verdict;
  const fails = nic.long?.fails ?? null;
  if (health !== 'up' || (fails !== null) === (reason === 'small-frames')) return false;
  // What is noted already is as bad, and is judged anew when it ends.
  if (fails !== null && reason !== undefined && reason !== 'unproven') return false;
  const note = noteOf(nic);
  return become(context, netOf(world, nic.net), nic, 'up', note, note ?? 'long-frames-pass', { ...fails });
}

/** What is to be noted of a NIC that is up, and of which nothing else is. */
export function noteOf(nic: NicState): 'small-frames' | undefined {
  return nic.long?.fails ? 'small-frames' : undefined;
}
