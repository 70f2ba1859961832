/** Evaluates the replies of the ping targets, which are addresses that should always answer. `target-requests.ts` asks them. */

import { NEVER, type Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import { decodeArp, isArpReplyFrame, isGratuitousArp } from '../../wire/arp.js';
import { decodeEthernet, readEtherType, ETHERTYPE_ARP } from '../../wire/ethernet.js';
import { decodeNdp } from '../../wire/ndp.js';
import type { PingTargetState } from '../../wire/poll-content.js';
import type { NetState, NicState } from '../interfaces/nic-state.js';
import { missedFramesThreshold, fullPollIntervalMs, worstNetFrameLossRate } from '../poller/window.js';
import { recordWitnessReply } from '../quality/witness.js';
import { countDroppedInput, type HealthContextWithoutActions } from '../state.js';
import { isDormant, isTargetAnswering, lastKnownAnswerAt, recordReply, RESOLVED_WITHIN } from './contact.js';
import { recordEchoReply } from './pings.js';
import { learnFromReply } from './probes.js';
import type { PingTargetTracker } from './target-state.js';

/**
 * Whether a ping target answers through a NIC. `unreachable` means that none does, although one answers through another
 * NIC on the network.
 */
export type PingTargetEvidence = 'answers' | 'unreachable' | 'undecided' | 'none';

/**
 * Records a target's reply to an echo request or an ARP or NDP probe. Returns whether it ends a silence that was long
 * enough to affect a verdict.
 */
export function recordTargetReply(
  { env, state, now }: HealthContextWithoutActions,
  nic: NicState,
  address: string,
  to: 'echo' | 'probe',
): boolean {
  const target = nic.targets[address];
  if (target === undefined || target.contact.askedAt === NEVER) {
    countDroppedInput(state, 'target-unasked');
    return false;
  }
  const { contact, pings, probes } = target;
  recordWitnessReply(target, to, now);
  // A ping that the target ignored is not a lost frame.
  const mayBeIgnoredPing = to === 'probe' && pings.isPending === true && !pings.isResolved;
  if (to === 'echo') recordEchoReply(pings);
  learnFromReply(probes, state.nets[nic.net]!, to);
  return recordReply(env, contact, now, !mayBeIgnoredPing);
}

/**
 * Returns the target that an ARP or NDP frame comes from if the frame answers this NIC, and null otherwise. It also
 * records the target's MAC address.
 */
export function readTargetReply(
  { env, state }: HealthContextWithoutActions,
  nic: NicState,
  bytes: Uint8Array,
): string | null {
  const net = state.nets[nic.net]!;
  // Return early for ARP requests, which make up most of the traffic, unless they may reveal a first MAC address.
  if (readEtherType(bytes) === ETHERTYPE_ARP && !isArpReplyFrame(bytes) && net.targetMacs !== undefined) return null;
  const frame = decodeEthernet(bytes);
  if (typeof frame === 'string') return null;
  const claim = readClaim(frame.etherType, frame.payload);
  if (claim === null || !(claim.address in nic.targets)) return null;
  // Any other frame proves only that the inbound direction works.
  const isAnswer = claim.isReply && frame.destination === env.host[nic.nic]?.mac;
  const { unicast, last } = nic.targets[claim.address]!.probes;
  const mac = claim.mac ?? frame.source;
  if (unicast === 'doubted' && last?.isBroadcast && net.targetMacs?.[claim.address] === mac) return null;
  if (isAnswer || net.targetMacs === undefined) (net.targetMacs ??= {})[claim.address] = mac;
  return isAnswer ? claim.address : null;
}

/** Returns the address that an ARP frame or a neighbor advertisement claims for its sender. */
export function readClaim(
  etherType: number,
  payload: Uint8Array,
): { address: string; mac: string | undefined; isReply: boolean } | null {
  if (etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(payload);
    if (typeof arp === 'string') return null;
    return { address: arp.spa, mac: arp.sha, isReply: arp.op === 'reply' && !isGratuitousArp(arp) };
  }
  const ndp = decodeNdp(payload);
  if (typeof ndp === 'string' || ndp.type !== 'neighbour-advertisement') return null;
  return { address: ndp.target, mac: ndp.targetLinkLayer, isReply: true };
}

/**
 * Returns whether the network appears to drop ARP or NDP probes: none was answered, although the NIC receives poll
 * frames and a target answers another NIC.
 */
export function areArpOrNdpProbesFiltered(
  { env, state, now }: HealthContextWithoutActions,
  nic: NicState,
  target: PingTargetTracker,
): boolean {
  const { role } = target.probes;
  if (role.is === 'holder' || role.isSilenceEvidence || nic.heardAnyAt === NEVER) return false;
  if (target.contact.missed < env.cluster.timing.pollMisses && !isDormant(target)) return false;
  return state.nets[nic.net]!.nics.some(
    (name) => name !== nic.nic && hasAnsweringPingTarget(env, state.nics[name]!, now),
  );
}

/** Returns whether any ping target answers through the NIC. Without `now`, the latest result counts however old it is. */
export function hasAnsweringPingTarget(env: NodeEnvironment, nic: NicState, now?: Ms): boolean {
  return nic.link === 'up' && Object.values(nic.targets).some((target) => isTargetAnswering(env, target, now));
}

/** Returns the state of the NIC's ping targets. */
export function pingTargetState(context: HealthContextWithoutActions, net: NetState, nic: NicState): PingTargetState {
  const { env, now } = context;
  const asked: PingTargetTracker[] = [];
  for (const address in nic.targets) {
    const target = nic.targets[address]!;
    if (isTargetAnswering(env, target, now)) return 'answers';
    if (isSilenceEvidence(target) && !isStillResolving(target, now)) asked.push(target);
  }
  if (asked.length === 0) return 'not-asked';
  const enough = probesNeeded(context, net, asked);
  return asked.every((target) => isDormant(target) || target.contact.missed >= enough) ? 'silent' : 'not-asked';
}

/**
 * Returns the state for this node's poll frames. A peer blames its own NIC if the target answers here, so an answer
 * that the rate limit has kept from being renewed is not reported during full polling.
 */
export function reportedPingTargetState(
  context: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
): PingTargetState {
  const { env, now } = context;
  const state = pingTargetState(context, net, nic);
  if (state !== 'answers' || net.polling === 'light') return state;
  const latest = Object.values(nic.targets).reduce((at, it) => Math.max(at, it.contact.answeredAt), nic.windowFrom);
  const isPresumed = Object.values(nic.targets).some(({ contact }) => (contact.presumedAt ?? NEVER) > latest);
  return isPresumed && now - latest > env.cluster.timing.pollMisses * fullPollIntervalMs(env) ? 'not-asked' : state;
}

/** Returns whether the target's silence counts as evidence. */
export function isSilenceEvidence({ probes: { role, last, answersUnowned } }: PingTargetTracker): boolean {
  return role.is === 'holder' || (last?.sender === 'unowned' ? answersUnowned === true : role.isSilenceEvidence);
}

/** Returns whether the first echo request may still be waiting for address resolution. */
function isStillResolving({ contact, probes }: PingTargetTracker, now: Ms): boolean {
  return contact.answeredAt === NEVER && probes.role.is === 'holder' && now - contact.since < RESOLVED_WITHIN;
}

/** Returns whether a target has not been probed for long enough to judge it, so that probing must continue. */
export function isAwaitingFirstTargetReply(nic: NicState, now: Ms): boolean {
  return Object.values(nic.targets).some((target) => isStillResolving(target, now));
}

/**
 * Returns how many consecutive probes must go unanswered. A probe and its reply cross the network twice, and the target
 * may have losses of its own.
 */
export function probesNeeded(context: HealthContextWithoutActions, net: NetState, asked: PingTargetTracker[]): number {
  const { env } = context;
  const both = 1 - (1 - worstNetFrameLossRate(context, net)) ** 2;
  const loss = asked.reduce((worst, target) => Math.max(worst, target.contact.lossHeld), both);
  return Math.max(env.cluster.timing.pollMisses + 1, missedFramesThreshold(env, loss));
}

/**
 * Returns whether a peer reports that a ping target answered it after this NIC's own reply was due, which shows that
 * the target works. An earlier answer does not count, or a failure of the whole network would mark down the NIC that
 * noticed it first.
 */
export function targetAnsweredPeer({ env, state, now }: HealthContextWithoutActions, nic: NicState): boolean {
  const { pollMs, nodeTimeoutMs } = env.cluster.timing;
  const lastAnswer = Object.values(nic.targets).reduce((latest, it) => Math.max(latest, lastKnownAnswerAt(it)), NEVER);
  const after = Math.max(lastAnswer + 2 * pollMs, now - nodeTimeoutMs - pollMs);
  for (const name in state.peers) if ((state.peers[name]!.targetAt[nic.net] ?? NEVER) > after) return true;
  return false;
}

/** Returns whether a ping target answers through another NIC on the network, on any node. */
export function targetAnswersElsewhere(context: HealthContextWithoutActions, net: NetState, nic: NicState): boolean {
  const { env, state, now } = context;
  const freshAfter = now - 2 * env.cluster.timing.pollMs;
  return (
    net.nics.some((name) => name !== nic.nic && hasAnsweringPingTarget(env, state.nics[name]!, now)) ||
    targetAnsweredPeer(context, nic) ||
    Object.values(net.reports).some((report) => report.target === 'answers' && report.at >= freshAfter)
  );
}

/** Returns what the ping targets contribute to the evidence about a NIC. */
export function pingTargetEvidence(
  context: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
): PingTargetEvidence {
  const own = pingTargetState(context, net, nic);
  if (own === 'answers') return 'answers';
  if (!targetAnswersElsewhere(context, net, nic)) return 'none';
  const judged = Object.values(nic.targets).filter(isSilenceEvidence);
  if (judged.length === 0) return 'none';
  // Dormant targets are rarely asked, and one may just have returned. If there are no others, they must stay silent again.
  const enough = probesNeeded(context, net, judged);
  const isCurrent = !judged.every(isDormant) || judged.every(({ contact }) => contact.missed >= enough);
  return own === 'silent' && isCurrent ? 'unreachable' : 'undecided';
}

/** Returns whether the rate limit may still be holding back requests that are needed to judge the NIC. */
export function isAwaitingTargetRequests({ targets, verdict, windowFrom }: NicState, now: Ms): boolean {
  return verdict.health !== 'down' && now - windowFrom < RESOLVED_WITHIN + 1000 * Object.keys(targets).length;
}
