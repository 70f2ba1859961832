/**
 * Probes the ping targets, which are on-link addresses that should always answer. A NIC with an address of the target's
 * family sends an ICMP echo request. Any other NIC sends an ARP probe from 0.0.0.0, or a neighbor solicitation from its
 * link-local address or from :: if it has none. It never uses the node's stationary address, which belongs to another
 * NIC. On a routed network, a target may be behind a router, and is probed only with echo requests.
 */
import { arpProbe, decodeArp, isArpReplyFrame } from '../wire/arp.js';
import { decodeEthernet, readEtherType, ETHERTYPE_ARP } from '../wire/ethernet.js';
import { samePrefix, UNSPECIFIED_V4 } from '../wire/ip.js';
import { decodeNdp, neighborProbeFrame, neighborSolicitationFrame } from '../wire/ndp.js';
import type { PingTargetState } from '../wire/poll-content.js';
import type { Address, Ms, NicObservation } from '../input.js';
import type { NodeContext } from '../world.js';
import { bridgesSeveralConfiguredNets, bridgedNetConfig, targetsOnBridgedNet } from './bridged.js';
import { countDroppedInput, NEVER, type HealthContext, type HealthContextWithoutActions } from './state.js';
import type { NetState, NicState, PingTargetTracker } from './nic-state.js';
import { isUnderTest, recordWitnessReply, recordWitnessRequest } from './quality/witness.js';
import { updateLossEstimate, missedFramesThreshold, fullPollIntervalMs, worstNetFrameLossRate } from './window.js';

/**
 * Whether a ping target answers through a NIC. `unreachable` means that none does, although one answers through another
 * NIC on the network.
 */
export type PingTargetEvidence = 'answers' | 'unreachable' | 'undecided' | 'none';

const IFA_F_TENTATIVE = 0x40;
/**
 * The time that address resolution may take. The kernel sends three solicitations one second apart, and holds back the
 * echo request until it has a reply (MAX_MULTICAST_SOLICIT, RFC 4861 section 10).
 */
const RESOLVED_WITHIN: Ms = 3000;
/** More consecutive unanswered probes than this count as an outage, not as random loss. */
const LOST_MAX = 20;

export function isLinkLocal(address: string): boolean {
  return /^fe[89ab]/i.test(address);
}

function linkLocalOf(observed: NicObservation): string | undefined {
  return observed.addresses.find(
    ({ family, local, flags }) => family === 6 && isLinkLocal(local) && (flags & IFA_F_TENTATIVE) === 0,
  )?.local;
}

/**
 * Probes every ping target of the network once through that NIC. Returns whether a target that had been answering has
 * just missed a reply.
 */
export function probePingTargets(context: HealthContext, nic: NicState): boolean {
  const { world, state, now, out } = context;
  const observed = world.host[nic.nic];
  if (observed === undefined) return false;
  if (nic.nic in world.moving) {
    discardPendingProbes(nic);
    return false;
  }
  let missed = false;
  const { routed } = bridgedNetConfig(world, nic.net);
  for (const { family, address } of targetsOnBridgedNet(world, world.self.name, nic.net)) {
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
    // Skip a target that was probed only a moment ago. Fast polling may begin in the same step as a routine probe,
    // which must still get its time to be answered.
    if (now - target.askedAt < fullPollIntervalMs(world) / 2) continue;
    const bytes = routed ? null : probeFrameFor(world, nic, observed, family, address);
    const byProbe = bytes !== null;
    if (byProbe && !takeProbeCredit(context, target)) continue;
    if (target.askedAt > target.answeredAt) {
      target.missed++;
      if (target.missed === 1 && target.answeredAt > NEVER) missed = true;
    }
    target.askedAt = now;
    // When a NIC loses its address and switches from ping to ARP or NDP probes, a target that was already silent
    // continues to count as silent.
    if (byProbe && !target.byProbe)
      target.owesProbes =
        target.answeredAt !== NEVER && (state.nets[nic.net]!.probesPass || !isTargetAnswering(world, target, now));
    target.byProbe = byProbe;
    recordWitnessRequest(context, nic, target, byProbe ? 'probe' : 'echo');
    if (byProbe) out.push({ kind: 'send-frame', nic: nic.nic, bytes });
    else {
      out.push({ kind: 'send-echo', nic: nic.nic, target: address });
      target.shunsEchoes ||= target.missed > 0;
      if (routed || !(target.shunsEchoes || isUnderTest(state, nic.net)) || !takeProbeCredit(context, target)) continue;
      recordWitnessRequest(context, nic, target, 'probe');
      out.push({ kind: 'send-frame', nic: nic.nic, bytes: buildAddressProbeFrame(observed, family, address) });
    }
  }
  return missed;
}

/**
 * Returns whether another ARP or NDP probe may be sent now. After a burst that suffices to find a dead NIC, they are
 * limited to one for each `poll`, because switches with ARP inspection shut a port that keeps sending more.
 */
function takeProbeCredit({ world, now }: HealthContextWithoutActions, target: PingTargetTracker): boolean {
  const { pollMs, pollMisses } = world.cluster.timing;
  const creditAt = Math.max(target.probeCreditAt ?? NEVER, now);
  if (creditAt - now > 2 * pollMisses * pollMs) return false;
  // The credit grows a little faster than light polling spends it.
  target.probeCreditAt = creditAt + 0.8 * pollMs;
  return true;
}

/** Caches the probe frame for each target. It depends only on the NIC observation, and is needed on every poll. */
const probeFrameCache = new WeakMap<NicObservation, Record<string, Uint8Array | null>>();

/** Returns the ARP or NDP frame that probes the target, or null if the NIC can use an echo request. */
function probeFrameFor(
  world: NodeContext,
  nic: NicState,
  observed: NicObservation,
  family: 4 | 6,
  target: string,
): Uint8Array | null {
  let known = probeFrameCache.get(observed);
  if (known === undefined) probeFrameCache.set(observed, (known = {}));
  if (known[target] === undefined) {
    const hasAddress = observed.addresses.some((it) => it.family === family && isUsableSource(world, nic, it, target));
    known[target] = hasAddress ? null : buildAddressProbeFrame(observed, family, target);
  }
  return known[target];
}

/**
 * Returns whether the address can be the source of an echo request to the target. A reply to an address of another
 * configured network would come through a router, or not at all.
 */
function isUsableSource(world: NodeContext, nic: NicState, { local, prefixLength }: Address, target: string): boolean {
  if (isLinkLocal(local)) return false;
  return (
    !bridgesSeveralConfiguredNets(world, nic.net) || isLinkLocal(target) || samePrefix(local, target, prefixLength)
  );
}

/**
 * Builds an ARP probe or neighbor solicitation for the address. It reveals none of this node's addresses, except the
 * NIC's IPv6 link-local address, to which the reply is sent.
 */
export function buildAddressProbeFrame(observed: NicObservation, family: 4 | 6, target: string): Uint8Array {
  if (family === 4) return arpProbe(observed.mac, target);
  const source = linkLocalOf(observed);
  return source === undefined
    ? neighborProbeFrame(observed.mac, target)
    : neighborSolicitationFrame(observed.mac, source, target);
}

/**
 * Records a target's reply to an echo request or an ARP or NDP probe. Returns whether it ends a silence that was long
 * enough to affect a verdict.
 */
export function recordTargetReply(
  { world, state, now }: HealthContextWithoutActions,
  nic: NicState,
  address: string,
  to: 'echo' | 'probe',
): boolean {
  const target = nic.targets[address];
  if (target === undefined || target.askedAt === NEVER) {
    countDroppedInput(state, 'target-unasked');
    return false;
  }
  recordWitnessReply(target, to, now);
  const { missed } = target;
  if (target.answeredAt !== NEVER) updateLossEstimate(target, missed, LOST_MAX);
  const followsSilence = missed >= world.cluster.timing.pollMisses || target.answeredAt === NEVER;
  // After a miss it is unknown which request this reply answers, so the round-trip time cannot be measured.
  if (missed === 0 && target.askedAt > target.answeredAt) target.roundTripMs = now - target.askedAt;
  target.answeredAt = now;
  target.missed = 0;
  if (to === 'echo') target.shunsEchoes = false;
  else target.owesProbes = state.nets[nic.net]!.probesPass = true;
  return followsSilence;
}

/** Returns the target that an ARP or NDP frame comes from if the frame answers this NIC's probe, and null otherwise. */
export function pingTargetThatSentReply(
  { world, now }: HealthContextWithoutActions,
  nic: NicState,
  bytes: Uint8Array,
): string | null {
  // Return early for ARP requests, which make up most of the traffic.
  if (readEtherType(bytes) === ETHERTYPE_ARP && !isArpReplyFrame(bytes)) return null;
  const observed = world.host[nic.nic];
  const frame = decodeEthernet(bytes);
  if (observed === undefined || typeof frame === 'string') return null;
  const toUs = frame.destination === observed.mac;
  if (frame.etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(frame.payload);
    // Only a reply to 0.0.0.0 answers our probe. Any other frame proves only that the inbound direction works.
    if (typeof arp === 'string' || !toUs || arp.op !== 'reply' || arp.tpa !== UNSPECIFIED_V4) return null;
    return arp.spa in nic.targets ? arp.spa : null;
  }
  const ndp = decodeNdp(frame.payload);
  if (typeof ndp === 'string' || ndp.type !== 'neighbour-advertisement') return null;
  const target = nic.targets[ndp.target];
  if (target === undefined) return null;
  // The reply to a probe from :: goes to all nodes (RFC 4861 section 7.2.4), so it counts only if it arrives right
  // after our probe.
  const ours = toUs || (linkLocalOf(observed) === undefined && now - target.askedAt <= fullPollIntervalMs(world) / 2);
  return ours ? ndp.target : null;
}

/**
 * Discards the NIC's unanswered probes while its addresses are moving, because they may have used an address that it
 * has since lost. Earlier misses still count, because a NIC that was dead before the move has not answered since.
 */
function discardPendingProbes(nic: NicState): void {
  for (const target of Object.values(nic.targets)) target.askedAt = Math.min(target.askedAt, target.answeredAt);
}

/**
 * Caps each ping target's count of missed replies at one, so that silence from before a daemon stall, or from before
 * fast (full) polling began, is not counted.
 */
export function capPingTargetMissCounts(nic: NicState): void {
  for (const target of Object.values(nic.targets)) target.missed = Math.min(target.missed, 1);
}

/**
 * Returns whether the network appears to drop ARP or NDP probes: none was answered, although the NIC receives poll
 * frames and a target answers another NIC.
 */
export function areArpOrNdpProbesFiltered(
  { world, state, now }: HealthContextWithoutActions,
  nic: NicState,
  target: PingTargetTracker,
): boolean {
  if (!target.byProbe || target.owesProbes || nic.heardAnyAt === NEVER) return false;
  if (target.missed < world.cluster.timing.pollMisses) return false;
  return state.nets[nic.net]!.nics.some(
    (name) => name !== nic.nic && hasAnsweringPingTarget(world, state.nics[name]!, now),
  );
}

/** Returns whether any ping target answers through the NIC. Without `now`, the latest result counts however old it is. */
export function hasAnsweringPingTarget(world: NodeContext, nic: NicState, now?: Ms): boolean {
  return nic.link === 'up' && Object.values(nic.targets).some((target) => isTargetAnswering(world, target, now));
}

/**
 * Returns whether a ping target is answering. With `now`, the last reply must also be recent: a target that was not
 * probed lately, during a stall or without carrier, has few misses but may be dead.
 */
export function isTargetAnswering(world: NodeContext, { answeredAt, missed }: PingTargetTracker, now?: Ms): boolean {
  const { pollMs, pollMisses } = world.cluster.timing;
  const isRecent = now === undefined ? answeredAt !== NEVER : now - answeredAt <= (pollMisses + 1) * pollMs;
  return missed < pollMisses && isRecent;
}

/** Returns the state of the NIC's ping targets, as reported in this node's poll frames. */
export function pingTargetState(context: HealthContextWithoutActions, net: NetState, nic: NicState): PingTargetState {
  const { world, now } = context;
  const asked: PingTargetTracker[] = [];
  for (const address in nic.targets) {
    const target = nic.targets[address]!;
    if (isTargetAnswering(world, target, now)) return 'answers';
    if (isSilenceEvidence(target) && !isStillResolving(target, now)) asked.push(target);
  }
  if (asked.length === 0) return 'not-asked';
  const enough = probesNeeded(context, net, asked);
  return asked.every((target) => target.missed >= enough) ? 'silent' : 'not-asked';
}

/** Returns whether the target's silence counts as evidence. */
function isSilenceEvidence({ byProbe, owesProbes }: PingTargetTracker): boolean {
  return !byProbe || owesProbes;
}

/** Returns whether the first echo request may still be waiting for address resolution. */
function isStillResolving({ answeredAt, byProbe, since }: PingTargetTracker, now: Ms): boolean {
  return answeredAt === NEVER && !byProbe && now - since < RESOLVED_WITHIN;
}

/** Returns whether a target has not been probed for long enough to judge it, so that probing must continue. */
export function isAwaitingFirstTargetReply(nic: NicState, now: Ms): boolean {
  return Object.values(nic.targets).some((target) => isStillResolving(target, now));
}

/**
 * Returns how many consecutive probes must go unanswered. A probe and its reply cross the network twice, and the target
 * may have losses of its own.
 */
function probesNeeded(context: HealthContextWithoutActions, net: NetState, asked: PingTargetTracker[]): number {
  const { world } = context;
  const both = 1 - (1 - worstNetFrameLossRate(context, net)) ** 2;
  const loss = asked.reduce((worst, target) => Math.max(worst, target.lossHeld), both);
  return Math.max(world.cluster.timing.pollMisses + 1, missedFramesThreshold(world, loss));
}

/**
 * Returns whether a peer reports that a ping target answered it after this NIC's own reply was due, which shows that
 * the target works. An earlier answer does not count, or a failure of the whole network would mark down the NIC that
 * noticed it first.
 */
export function targetAnsweredPeer({ world, state, now }: HealthContextWithoutActions, nic: NicState): boolean {
  const { pollMs, nodeTimeoutMs } = world.cluster.timing;
  const lastAnswer = Object.values(nic.targets).reduce((latest, it) => Math.max(latest, it.answeredAt), NEVER);
  const after = Math.max(lastAnswer + 2 * pollMs, now - nodeTimeoutMs - pollMs);
  for (const name in state.peers) if ((state.peers[name]!.targetAt[nic.net] ?? NEVER) > after) return true;
  return false;
}

/** Returns what the ping targets contribute to the evidence about a NIC. */
export function pingTargetEvidence(
  context: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
): PingTargetEvidence {
  const { world, state, now } = context;
  const own = pingTargetState(context, net, nic);
  if (own === 'answers') return 'answers';
  const freshAfter = now - 2 * world.cluster.timing.pollMs;
  const elsewhere =
    net.nics.some((name) => name !== nic.nic && hasAnsweringPingTarget(world, state.nics[name]!, now)) ||
    targetAnsweredPeer(context, nic) ||
    Object.values(net.reports).some((report) => report.target === 'answers' && report.at >= freshAfter);
  if (!elsewhere) return 'none';
  if (own === 'silent') return 'unreachable';
  const judged = Object.values(nic.targets).some(isSilenceEvidence);
  return judged ? 'undecided' : 'none';
}
