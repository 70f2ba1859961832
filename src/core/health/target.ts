/**
 * Targets: on-link addresses that should always answer. A NIC with an address of the family asks by echo. One without
 * asks by frame: ARP with sender 0.0.0.0, a neighbour solicitation from its link-local address, or from :: where it has
 * none. Never with the stationary address, which is another NIC's.
 */
import { arpProbe, decodeArp, isReply } from '../frame/arp.js';
import { decodeEthernet, etherTypeOf, ETHERTYPE_ARP } from '../frame/ethernet.js';
import { samePrefix, UNSPECIFIED_V4 } from '../frame/ip.js';
import { decodeNdp, neighbourProbe, neighbourSolicitation } from '../frame/ndp.js';
import type { TargetTestimony } from '../frame/poll-content.js';
import type { Address, Ms, NicObservation } from '../input.js';
import type { World } from '../world.js';
import { isShared, netOf } from './bridged.js';
import { drop, NEVER, type Context, type Moment } from './state.js';
import type { NetState, NicState, TargetState } from './nic-state.js';
import { countLoss, framesNeeded, fullPollMs, netLoss } from './window.js';

/** Does a target answer through it? `unreachable`: not through it, while one answers through another NIC of the net. */
export type TargetEvidence = 'answers' | 'unreachable' | 'undecided' | 'none';

const IFA_F_TENTATIVE = 0x40;
/** The kernel asks for a neighbour thrice, a second apart, and holds back the echo until it knows (MAX_MULTICAST_SOLICIT, RFC 4861 section 10). */
const RESOLVED_WITHIN: Ms = 3000;
/** More unanswered probes in a row than this were an outage, not random loss. */
const LOST_MAX = 20;

export function isLinkLocal(address: string): boolean {
  return /^fe[89ab]/i.test(address);
}

function linkLocalOf(observed: NicObservation): string | undefined {
  return observed.addresses.find(
    ({ family, local, flags }) => family === 6 && isLinkLocal(local) && (flags & IFA_F_TENTATIVE) === 0,
  )?.local;
}

/** Asks every target of the net once through that NIC. Returns whether one that answered until now missed its time. */
export function probe({ world, state, now, out }: Context, nic: NicState): boolean {
  const observed = world.host[nic.nic];
  if (observed === undefined) return false;
  if (nic.nic in world.moving) {
    forgive(nic);
    return false;
  }
  let missed = false;
  for (const { family, address } of netOf(world, nic.net).targets) {
    const target = (nic.targets[address] ??= {
      since: now,
      askedAt: NEVER,
      answeredAt: NEVER,
      missed: 0,
      lossNow: 0,
      lossHeld: 0,
      byProbe: false,
      owesProbes: false,
      shunsEchoes: false,
    });
    // Full polling may begin in the very step of a light probe: that one still has its time to be answered.
    if (now - target.askedAt < fullPollMs(world) / 2) continue;
    if (target.askedAt > target.answeredAt) {
      target.missed++;
      if (target.missed === 1 && target.answeredAt > NEVER) missed = true;
    }
    target.askedAt = now;
    const bytes = probeOf(world, nic, observed, family, address);
    const byProbe = bytes !== null;
    // One that was silent before its address went away is still so.
    if (byProbe && !target.byProbe)
      target.owesProbes =
        target.answeredAt !== NEVER && (state.nets[nic.net]!.probesPass || !answers(world, target, now));
    target.byProbe = byProbe;
    if (byProbe) out.push({ kind: 'send-frame', nic: nic.nic, bytes });
    else {
      out.push({ kind: 'send-echo', nic: nic.nic, target: address });
      target.shunsEchoes ||= target.missed > 0;
      if (target.shunsEchoes)
        out.push({ kind: 'send-frame', nic: nic.nic, bytes: questionFrame(observed, family, address) });
    }
  }
  return missed;
}

/** By target: reckoned from the observation alone, and asked at each poll. */
const probes = new WeakMap<NicObservation, Record<string, Uint8Array | null>>();

/** The frame that asks it; null: an echo can. */
function probeOf(
  world: World,
  nic: NicState,
  observed: NicObservation,
  family: 4 | 6,
  target: string,
): Uint8Array | null {
  let known = probes.get(observed);
  if (known === undefined) probes.set(observed, (known = {}));
  if (known[target] === undefined) {
    const hasAddress = observed.addresses.some((it) => it.family === family && isNear(world, nic, it, target));
    known[target] = hasAddress ? null : questionFrame(observed, family, target);
  }
  return known[target];
}

/** An echo under an address of another net of the file would be answered by way of a router, or not at all. */
function isNear(world: World, nic: NicState, { local, prefixLength }: Address, target: string): boolean {
  if (isLinkLocal(local)) return false;
  return !isShared(world, nic.net) || isLinkLocal(target) || samePrefix(local, target, prefixLength);
}

/** Who has that address? It tells nobody of one of ours, unless by a link-local address of the NIC, to which the answer comes. */
export function questionFrame(observed: NicObservation, family: 4 | 6, target: string): Uint8Array {
  if (family === 4) return arpProbe(observed.mac, target);
  const source = linkLocalOf(observed);
  return source === undefined
    ? neighbourProbe(observed.mac, target)
    : neighbourSolicitation(observed.mac, source, target);
}

/** Books an answer to an echo, or to a probe by frame. Returns whether it came after a silence that may have had consequences. */
export function answered({ world, state, now }: Moment, nic: NicState, address: string, to: 'echo' | 'probe'): boolean {
  const target = nic.targets[address];
  if (target === undefined || target.askedAt === NEVER) {
    drop(state, 'target-unasked');
    return false;
  }
  const { missed } = target;
  if (target.answeredAt !== NEVER) countLoss(target, missed, LOST_MAX);
  const isNews = missed >= world.cluster.timing.pollMisses || target.answeredAt === NEVER;
  // After a miss nobody knows which of the questions this answers.
  if (missed === 0 && target.askedAt > target.answeredAt) target.roundTripMs = now - target.askedAt;
  target.answeredAt = now;
  target.missed = 0;
  if (to === 'echo') target.shunsEchoes = false;
  else target.owesProbes = state.nets[nic.net]!.probesPass = true;
  return isNews;
}

/** A frame of ARP or neighbour discovery: the target that answers our probe with it, or null. */
export function answerIn({ world, now }: Moment, nic: NicState, bytes: Uint8Array): string | null {
  // Most that comes is a question to others.
  if (etherTypeOf(bytes) === ETHERTYPE_ARP && !isReply(bytes)) return null;
  const observed = world.host[nic.nic];
  const frame = decodeEthernet(bytes);
  if (observed === undefined || typeof frame === 'string') return null;
  const toUs = frame.destination === observed.mac;
  if (frame.etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(frame.payload);
    // Only a reply to 0.0.0.0 is the answer to a probe of ours; any other frame proves but one direction.
    if (typeof arp === 'string' || !toUs || arp.op !== 'reply' || arp.tpa !== UNSPECIFIED_V4) return null;
    return arp.spa in nic.targets ? arp.spa : null;
  }
  const ndp = decodeNdp(frame.payload);
  if (typeof ndp === 'string' || ndp.type !== 'neighbour-advertisement') return null;
  const target = nic.targets[ndp.target];
  if (target === undefined) return null;
  // From :: the answer goes to all nodes (RFC 4861 section 7.2.4): it is ours only if it comes right after our probe.
  const ours = toUs || (linkLocalOf(observed) === undefined && now - target.askedAt <= fullPollMs(world) / 2);
  return ours ? ndp.target : null;
}

/**
 * What was asked while its addresses moved, under an address that it may have lost meanwhile, counts for nothing. What was
 * missed before still counts: a NIC that was dead before the move has not answered since.
 */
function forgive(nic: NicState): void {
  for (const target of Object.values(nic.targets)) target.askedAt = Math.min(target.askedAt, target.answeredAt);
}

/** Silence before a stall, or before full polling began, is not counted. */
export function restartTargets(nic: NicState): void {
  for (const target of Object.values(nic.targets)) target.missed = Math.min(target.missed, 1);
}

/** Probes are dropped somewhere: none was answered, though the NIC hears the net well and a target lives. */
export function isProbeBlocked({ world, state, now }: Moment, nic: NicState, target: TargetState): boolean {
  if (!target.byProbe || target.owesProbes || nic.heardAnyAt === NEVER) return false;
  if (target.missed < world.cluster.timing.pollMisses) return false;
  return state.nets[nic.net]!.nics.some((name) => name !== nic.nic && answersThrough(world, state.nics[name]!, now));
}

/** Does a target answer through that NIC? Without `now`: did one when it was asked last, which may be long ago? */
export function answersThrough(world: World, nic: NicState, now?: Ms): boolean {
  return nic.link === 'up' && Object.values(nic.targets).some((target) => answers(world, target, now));
}

/** Of one that was not asked lately, as during a stall or without carrier, few questions were missed, and yet it may be dead. */
export function answers(world: World, { answeredAt, missed }: TargetState, now?: Ms): boolean {
  const { pollMs, pollMisses } = world.cluster.timing;
  const isRecent = now === undefined ? answeredAt !== NEVER : now - answeredAt <= (pollMisses + 1) * pollMs;
  return missed < pollMisses && isRecent;
}

/** What our frames say of that NIC. */
export function targetTestimony(context: Moment, net: NetState, nic: NicState): TargetTestimony {
  const { world, now } = context;
  const asked: TargetState[] = [];
  for (const address in nic.targets) {
    const target = nic.targets[address]!;
    if (answers(world, target, now)) return 'answers';
    if (isTelling(target) && !isYoung(target, now)) asked.push(target);
  }
  if (asked.length === 0) return 'not-asked';
  const enough = probesNeeded(context, net, asked);
  return asked.every((target) => target.missed >= enough) ? 'silent' : 'not-asked';
}

/** Is its silence evidence? */
function isTelling({ byProbe, owesProbes }: TargetState): boolean {
  return !byProbe || owesProbes;
}

/** It may wait for its neighbour: the first answer is still to come. */
function isYoung({ answeredAt, byProbe, since }: TargetState, now: Ms): boolean {
  return answeredAt === NEVER && !byProbe && now - since < RESOLVED_WITHIN;
}

/** Nothing can be said of it before it was asked long enough, and until then it must be asked. */
export function awaitsTarget(nic: NicState, now: Ms): boolean {
  return Object.values(nic.targets).some((target) => isYoung(target, now));
}

/** A question and its answer cross the net twice, and the target may have losses of its own. */
function probesNeeded(context: Moment, net: NetState, asked: TargetState[]): number {
  const { world } = context;
  const both = 1 - (1 - netLoss(context, net)) ** 2;
  const loss = asked.reduce((worst, target) => Math.max(worst, target.lossHeld), both);
  return Math.max(world.cluster.timing.pollMisses + 1, framesNeeded(world, loss));
}

/**
 * A peer says by heartbeat that a target answered it since this NIC should have been answered: not just before, or a net
 * that dies for all would condemn the NIC that noticed first.
 */
function answersPeer({ world, state, now }: Moment, nic: NicState): boolean {
  const { pollMs, nodeTimeoutMs } = world.cluster.timing;
  const lastAnswer = Object.values(nic.targets).reduce((latest, it) => Math.max(latest, it.answeredAt), NEVER);
  const after = Math.max(lastAnswer + 2 * pollMs, now - nodeTimeoutMs - pollMs);
  for (const name in state.peers) if ((state.peers[name]!.targetAt[nic.net] ?? NEVER) > after) return true;
  return false;
}

/** The target's part of the evidence on one NIC. */
export function targetEvidence(context: Moment, net: NetState, nic: NicState): TargetEvidence {
  const { world, state, now } = context;
  const own = targetTestimony(context, net, nic);
  if (own === 'answers') return 'answers';
  const freshAfter = now - 2 * world.cluster.timing.pollMs;
  const elsewhere =
    net.nics.some((name) => name !== nic.nic && answersThrough(world, state.nics[name]!, now)) ||
    answersPeer(context, nic) ||
    Object.values(net.reports).some((report) => report.target === 'answers' && report.at >= freshAfter);
  if (!elsewhere) return 'none';
  if (own === 'silent') return 'unreachable';
  const judged = Object.values(nic.targets).some(isTelling);
  return judged ? 'undecided' : 'none';
}
