/**
 * Sends the requests to the ping targets. `target.ts` evaluates the replies.
 *
 * A NIC that has an address of the target's family is a holder. It pings the target, and adds ordinary ARP requests or
 * neighbor solicitations once a ping is lost. Any other NIC sends only those. In IPv4 it has no sender address, and
 * chooses among three:
 *
 *   none       0.0.0.0, only directly after the target has answered a holder, because it cannot be testing its address then
 *   borrowed   the holder's address, while the target does not answer the holder. The request goes to the target alone, and
 *              if it is answered, the holder corrects the target's ARP cache at once.
 *   unowned    an address that no host has, if there is none to borrow or the target's MAC address is unknown
 *
 * On a routed network, a target may be behind a router, and is only pinged.
 */
import type { Address, Ms, NicObservation } from '../../input.js';
import { arpRequest } from '../../wire/arp.js';
import { ipFamily, samePrefix, UNSPECIFIED_V4, isLinkLocal } from '../../wire/ip.js';
import type { NodeEnvironment } from '../../environment.js';
import { bridgedNetConfig, bridgesSeveralConfiguredNets, targetsOnBridgedNet } from '../poller/bridged.js';
import type { NetState, NicState, PingTargetTracker, RequestPace, RequestSender } from '../interfaces/nic-state.js';
import { isUnderTest, recordWitnessRequest } from '../quality/witness.js';
import { NEVER, nicsWithCarrier, type HealthContext } from '../state.js';
import { buildTargetSolicitation, ownSenderAddress, unownedSenderAddress } from './target-frames.js';
import { advanceTargetMeasurement, needsTargetProbes, openTargetRequest } from './target-loss.js';
import { admitRequest } from './target-rate.js';
import {
  hasAnsweringPingTarget,
  isTargetAnswering,
  lastKnownAnswerAt,
  probesNeeded,
  RESOLVED_WITHIN,
  targetAnswersElsewhere,
} from './target.js';
import { fullPollIntervalMs, pollGraceMs } from '../poller/window.js';

/** A reply proves that the target has its address only for this long, which matters after a stall. */
const FRESH_REPLY_MS: Ms = 100;
/** The pause in the pings to a target that answers ARP or NDP but not every ping. */
const PING_REST_MS: Ms = 10_000;
/** The number of pings that a target may ignore, while it answers ARP or NDP, before the pings pause. */
const IGNORED_PINGS_MAX = 2;
/** The number of consecutive pings that such a target must answer before baton relies on pings again. */
const PINGS_TO_REGAIN_TRUST = 25;
/** The number of targets for which pings may make the kernel broadcast at one time, once a second for each. */
const RESOLVING_MAX = 2;

/** One ping target as seen from one NIC. */
interface Path {
  nic: NicState;
  observed: NicObservation;
  address: string;
  target: PingTargetTracker;
}

/** A request to send an ARP request or a neighbor solicitation. */
interface Request {
  pace: RequestPace;
  /** Whether the request must wait for the target's next reply to a holder. */
  waitsForHolder: boolean;
}

/** Sends the network's due requests. Returns whether a target that had been answering has just missed a reply. */
export function probePingTargets(context: HealthContext, net: NetState): boolean {
  const { env, state, now } = context;
  const configured = targetsOnBridgedNet(env, env.self.name, net.name);
  if (configured.length === 0) return false;
  let missed = false;
  const pathsByNic: Path[][] = [];
  // All misses are counted first, because the requests of a NIC without an address depend on those of the holder.
  for (const nic of nicsWithCarrier(state, net)) {
    const observed = env.host[nic.nic];
    if (observed === undefined) continue;
    if (nic.nic in env.moving) {
      discardPendingRequests(nic);
      continue;
    }
    // Skip a target that was asked only a moment ago. Fast polling may begin in the same step as a routine request,
    // which must still get its time to be answered.
    const paths = configured
      .map(({ address }): Path => ({ nic, observed, address, target: (nic.targets[address] ??= newTracker(now)) }))
      .filter(({ target }) => now - target.askedAt >= fullPollIntervalMs(env) / 2);
    for (const path of paths) missed = closeRound(context, net, path) || missed;
    pathsByNic.push(paths);
  }
  for (const paths of pathsByNic) sendRound(context, net, paths);
  for (const paths of pathsByNic) for (const path of paths) advanceTargetMeasurement(context, path);
  return missed;
}

function newTracker(now: Ms): PingTargetTracker {
  return {
    since: now,
    askedAt: NEVER,
    answeredAt: NEVER,
    missed: 0,
    lossNow: 0,
    lossHeld: 0,
    byProbe: false,
    owesProbes: false,
    shunsEchoes: false,
  };
}

/**
 * Discards the NIC's unanswered requests while its addresses are moving, because they may have used an address that it
 * has since lost. Earlier misses still count, because a NIC that was dead before the move has not answered since.
 */
function discardPendingRequests(nic: NicState): void {
  for (const target of Object.values(nic.targets)) {
    target.askedAt = Math.min(target.askedAt, target.answeredAt);
    delete target.waitingPace;
    delete target.isPingPending;
    if (target.quality) target.quality.open = [];
  }
}

/** Evaluates the previous round's requests. Returns whether a target that had been answering has just missed a reply. */
function closeRound(context: HealthContext, net: NetState, path: Path): boolean {
  const { env, now } = context;
  const { nic, target } = path;
  const isMissed = target.askedAt > Math.max(target.answeredAt, target.missedAt ?? NEVER);
  if (isMissed) {
    target.missed++;
    target.missedAt = target.askedAt;
  }
  delete target.waitingPace;
  const isFirstMiss = isMissed && target.missed === 1 && target.answeredAt > NEVER && !target.isDormant;
  if (bridgedNetConfig(env, net.name).routed) return isFirstMiss;
  if (target.isPingPending) noteUnansweredPing(context, path, { isTargetAlive: target.missed === 0 });
  const silentMs = now - Math.max(target.since, lastKnownAnswerAt(target));
  if (target.missed >= env.cluster.timing.pollMisses && silentMs >= RESOLVED_WITHIN) {
    target.isDormant = true;
    delete target.isResolved;
  }
  // While the target answers nobody, its silence says nothing about this NIC.
  if (target.isDormant && !targetAnswersElsewhere(context, net, nic)) target.missed = Math.min(target.missed, 1);
  updateRole(context, net, path);
  return isFirstMiss;
}

function noteUnansweredPing(
  { state, now }: HealthContext,
  { nic, target }: Path,
  { isTargetAlive }: { isTargetAlive: boolean },
): void {
  delete target.isPingPending;
  target.shunsEchoes = true;
  // A loss test compares the lost pings of several NICs, so it needs them all.
  if (!isTargetAlive || isUnderTest(state, nic.net)) return;
  target.ignoredPings = (target.ignoredPings ?? 0) + 1;
  if (target.ignoredPings < IGNORED_PINGS_MAX) return;
  target.pingsRestUntil = now + PING_REST_MS;
  target.pingsOwed = PINGS_TO_REGAIN_TRUST;
}

/** Follows the NIC's change between holding an address and having none. */
function updateRole({ env, now }: HealthContext, net: NetState, { nic, observed, address, target }: Path): void {
  const byProbe = !canPing(env, nic, observed, address);
  if (byProbe === target.byProbe) return;
  // When a NIC loses its address, a target that was already silent continues to count as silent.
  if (byProbe)
    target.owesProbes =
      target.answeredAt === NEVER
        ? nic.verdict.reason === 'unreachable'
        : net.probesPass || !isTargetAnswering(env, target, now);
  else if (target.isDormant) {
    // The new holder pings at the full rate, but the target's last answer is too old to count.
    delete target.isDormant;
    target.isOutdated = true;
  }
  target.byProbe = byProbe;
  delete target.isResolved;
  delete target.resolvingSince;
  delete target.followsHolder;
}

function canPing(env: NodeEnvironment, nic: NicState, observed: NicObservation, target: string): boolean {
  const family = ipFamily(target);
  return observed.addresses.some((it) => it.family === family && isUsableSource(env, nic, it, target));
}

/**
 * Returns whether the address can be the source of an echo request to the target. A reply to an address of another
 * configured network would come through a router, or not at all.
 */
function isUsableSource(
  env: NodeEnvironment,
  nic: NicState,
  { local, prefixLength }: Address,
  target: string,
): boolean {
  if (isLinkLocal(local)) return false;
  return !bridgesSeveralConfiguredNets(env, nic.net) || isLinkLocal(target) || samePrefix(local, target, prefixLength);
}

/** Sends one NIC's requests. The targets take turns where the rate limit does not allow a request to each. */
function sendRound(context: HealthContext, net: NetState, paths: Path[]): void {
  const { env, now } = context;
  if (bridgedNetConfig(env, net.name).routed) return paths.forEach((path) => sendPing(context, path));
  const taken: Partial<Record<RequestPace, true>> = {};
  for (const path of paths.sort((a, b) => (a.target.requestedAt ?? NEVER) - (b.target.requestedAt ?? NEVER))) {
    const { target } = path;
    const request = target.byProbe ? planWithoutAddress(context, net, path) : pingAndPlan(context, net, path);
    if (request !== null) {
      const { pace, waitsForHolder } = request;
      const takesTurns = pace === 'idle' || (pace === 'steady' && isLimited(context, path));
      if (!takesTurns || !taken[pace]) {
        if (waitsForHolder) target.waitingPace = pace;
        else sendRequest(context, path, pace);
      }
      if (takesTurns) taken[pace] = true;
    }
    // An answer does not grow old while baton itself withholds the next request.
    if (target.askedAt < now && target.missed === 0 && isTargetAnswering(env, target, now)) target.presumedAt = now;
  }
}

/** Returns how fast a target should be asked that needs ARP or NDP requests. */
function paceFor(context: HealthContext, net: NetState, { nic, target }: Path): RequestPace {
  const { env, now } = context;
  const isFull = net.polling === 'full';
  if (target.isDormant) {
    const isDecisive = isFull && !hasAnsweringPingTarget(env, nic, now) && targetAnswersElsewhere(context, net, nic);
    if (!isDecisive) return 'idle';
  }
  const isInDoubt = target.missed > 0 || target.isDormant || target.isOutdated;
  return isFull && isInDoubt && target.missed <= env.cluster.timing.pollMisses ? 'urgent' : 'steady';
}

/** Sends a holder's ping if one is due, and returns the request that it needs in addition or instead. */
function pingAndPlan(context: HealthContext, net: NetState, path: Path): Request | null {
  const { state, now } = context;
  const { nic, target } = path;
  const isTested = isUnderTest(state, net.name);
  const pace = paceFor(context, net, path);
  if (target.isDormant && pace === 'idle') {
    // A target that has never answered ARP or NDP may have a permanent neighbor entry. The kernel asks three times.
    const needsPing = macOf(context, path) === undefined && now - (target.resolvingSince ?? NEVER) >= PING_REST_MS;
    if (!needsPing || !admitRequest(nic, 'idle', now, 3)) return { pace, waitsForHolder: false };
    target.resolvingSince = target.requestedAt = now;
    sendPing(context, path);
    return null;
  }
  const isPinged = (isTested || now >= (target.pingsRestUntil ?? NEVER)) && mayResolve(path, now);
  if (isPinged) sendPing(context, path);
  const isPingEnough = isPinged && !target.shunsEchoes && !isTested && !needsTargetProbes(context, target);
  return isPingEnough ? null : { pace, waitsForHolder: false };
}

/** Returns whether a ping may be sent although the kernel may have to broadcast for the target's MAC address first. */
function mayResolve({ nic, target }: Path, now: Ms): boolean {
  const isResolving = (it: PingTargetTracker): boolean =>
    !it.isResolved && now - (it.resolvingSince ?? NEVER) < RESOLVED_WITHIN;
  if (target.isResolved || isResolving(target)) return true;
  if (Object.values(nic.targets).filter(isResolving).length >= RESOLVING_MAX) return false;
  if (!admitRequest(nic, 'urgent', now)) return false;
  target.resolvingSince = now;
  return true;
}

function sendPing(context: HealthContext, { nic, address, target }: Path): void {
  // The silence of a target that is known to ignore pings proves nothing.
  if (!target.pingsOwed) target.askedAt = context.now;
  target.isPingPending = true;
  recordWitnessRequest(context, nic, target, 'echo');
  context.out.push({
    kind: 'send-echo',
    nic: nic.nic,
    target: address,
    id: openTargetRequest(target, 'echo', context.now),
  });
}

/** Returns the request of a NIC that has no address to ping from. */
function planWithoutAddress(context: HealthContext, net: NetState, path: Path): Request | null {
  const { env, now } = context;
  const { nic, address, target } = path;
  const holder = holderFor(context, path);
  const isIpv4 = ipFamily(address) === 4;
  if (holder === undefined || holder.nic.link !== 'up')
    return { pace: paceFor(context, net, path), waitsForHolder: false };
  // This NIC takes over two requests before the holder's silence is proven, so that its own result is known by then.
  const { missed, isDormant } = holder.target;
  const isHolderSilent = missed >= 2 && missed >= probesNeeded(context, net, [holder.target]) - 2;
  if (!isHolderSilent && !isDormant) {
    target.followsHolder = true;
    const isRoutine = net.polling === 'light' && target.missed === 0 && isTargetAnswering(env, target, now);
    return { pace: isRoutine ? 'idle' : paceFor(context, net, path), waitsForHolder: isIpv4 };
  }
  if (target.followsHolder) target.isOutdated = true;
  delete target.followsHolder;
  if (mayDifferFromHolder(context, net, nic, holder, { isHolderSilent }))
    return { pace: paceFor(context, net, path), waitsForHolder: false };
  if (isDormant) target.isDormant = true;
  return null;
}

/**
 * Returns whether the NIC must ask a target that does not answer the holder. If the two exchange poll frames, that is
 * needed only while the holder itself is in doubt, and otherwise the holder notices the target's return for both.
 */
function mayDifferFromHolder(
  context: HealthContext,
  net: NetState,
  nic: NicState,
  holder: Path,
  { isHolderSilent }: { isHolderSilent: boolean },
): boolean {
  const { env, now } = context;
  const heardAt = nic.hears[holder.nic.key]?.at ?? NEVER;
  if (now - heardAt > env.cluster.timing.pollMs + pollGraceMs(env)) return true;
  const reachesOther = Object.values(holder.nic.targets).some((it) => it.missed === 0 && isTargetAnswering(env, it));
  if (!isHolderSilent || reachesOther) return false;
  return net.polling === 'full' || targetAnswersElsewhere(context, net, holder.nic);
}

/** Returns the paths from this node's other NICs on the network to the same target. */
function siblingPaths({ env, state }: HealthContext, of: NicState, address: string): Path[] {
  return state.nets[of.net]!.nics.flatMap((name): Path | [] => {
    const [nic, observed] = [state.nics[name]!, env.host[name]];
    const target = nic.targets[address];
    return nic === of || observed === undefined || target === undefined ? [] : { nic, observed, address, target };
  });
}

/** Returns the path of another NIC that can ping the target, preferably one that gets answers. */
function holderFor(context: HealthContext, { nic, address }: Path): Path | undefined {
  const { env } = context;
  const holders = siblingPaths(context, nic, address).filter((it) => canPing(env, it.nic, it.observed, address));
  const linked = holders.filter((it) => it.nic.link === 'up');
  return linked.find(({ target }) => target.missed === 0 && !target.isDormant) ?? linked[0] ?? holders[0];
}

/** Returns the MAC address from which the target last answered this node. */
function macOf({ state }: HealthContext, { nic, address }: Path): string | undefined {
  return state.nets[nic.net]!.targetMacs?.[address];
}

/** Returns the destination of a request, or undefined for a broadcast, which finds a target whose MAC address has changed. */
function destinationOf(context: HealthContext, path: Path): string | undefined {
  const { missed, isDormant, unicast, wasBroadcast } = path.target;
  const isBroadcast = unicast === 'doubted' ? isDormant && !wasBroadcast : missed >= 2 || isDormant;
  return isBroadcast ? undefined : macOf(context, path);
}

/** Returns whether the rate limit applies. A unicast solicitation is no more of a burden than a ping. */
function isLimited(context: HealthContext, path: Path): boolean {
  return ipFamily(path.address) === 4 || destinationOf(context, path) === undefined;
}

/** Chooses the sender address of an ARP request that does not follow a reply to a holder. */
function chooseSender(context: HealthContext, path: Path): { sender: RequestSender; address: string } {
  const { env } = context;
  const { byProbe } = path.target;
  // A broadcast from a borrowed address would mislead every host on the network.
  const source = !byProbe ? path : macOf(context, path) === undefined ? undefined : holderFor(context, path);
  const address = source && ownSenderAddress(env, source.observed.addresses, path.address);
  if (address === undefined) return { sender: 'unowned', address: unownedSenderAddress(env, path.address) };
  return { sender: byProbe ? 'borrowed' : 'own', address };
}

function sendRequest(context: HealthContext, path: Path, pace: RequestPace, { isAddressProven = false } = {}): void {
  const { now, out } = context;
  const { nic, observed, address, target } = path;
  if ((pace === 'idle' || isLimited(context, path)) && !admitRequest(nic, pace, now)) return;
  let bytes: Uint8Array;
  let destination = destinationOf(context, path);
  if (ipFamily(address) === 6) {
    target.sender = 'own';
    bytes = buildTargetSolicitation(context.env.cluster, observed, address, destination);
  } else {
    const from = isAddressProven ? ({ sender: 'none', address: UNSPECIFIED_V4 } as const) : chooseSender(context, path);
    if (from.sender === 'borrowed' || pace === 'repair') destination = macOf(context, path);
    target.sender = from.sender;
    bytes = arpRequest(observed.mac, from.address, address, destination);
  }
  target.askedAt = target.requestedAt = now;
  target.wasBroadcast = destination === undefined;
  recordWitnessRequest(context, nic, target, 'probe');
  openTargetRequest(target, 'probe', now);
  out.push({
    kind: 'send-frame',
    nic: nic.nic,
    bytes,
    ...(target.sender === 'none' && { until: now + FRESH_REPLY_MS }),
  });
}

/** Sends the requests of this node's other NICs that must directly follow the target's reply through `nic`. */
export function followUpTargetReply(context: HealthContext, nic: NicState, address: string): void {
  const { env, now } = context;
  const target = nic.targets[address];
  if (target === undefined || nic.nic in env.moving) return;
  const isProof = !target.byProbe && now - target.askedAt <= FRESH_REPLY_MS;
  const needsRepair = target.byProbe && target.sender === 'borrowed';
  if (!isProof && !needsRepair) return;
  for (const path of siblingPaths(context, nic, address)) {
    if (path.nic.link !== 'up' || path.nic.nic in env.moving) continue;
    const { byProbe, waitingPace } = path.target;
    if (needsRepair && !byProbe) sendRequest(context, path, 'repair');
    else if (isProof && waitingPace !== undefined) {
      delete path.target.waitingPace;
      sendRequest(context, path, waitingPace, { isAddressProven: true });
    }
  }
}
