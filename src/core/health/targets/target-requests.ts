/**
 * Decides in each round how every NIC asks each ping target: by ping (`pings.ts`), by ARP or NDP (`probes.ts`), or not at
 * all. `target.ts` evaluates the replies. On a routed network, a target may be behind a router, and is only pinged.
 */

import { ipFamily } from '../../../base/ip.js';
import { NEVER } from '../../../base/time.js';
import type { NetState, NicState } from '../interfaces/nic-state.js';
import { bridgedNetConfig, targetsOnBridgedNet } from '../poller/bridged.js';
import { fullPollIntervalMs, pollGraceMs } from '../poller/window.js';
import { isUnderTest } from '../quality/witness.js';
import { nicsWithCarrier, type HealthContext } from '../state.js';
import {
  capMissCount,
  countMiss,
  discardOpenRequest,
  isDormant,
  isLongSilent,
  isTargetAnswering,
  leaveCurrentPhase,
  presumeAnswerIfUnasked,
} from './contact.js';
import {
  closePing,
  discardOpenPing,
  forgetResolution,
  pingIfAllowed,
  pingUnresolvedTarget,
  sendPing,
} from './pings.js';
import {
  holderFor,
  isLimited,
  macOf,
  recordKernelProbe,
  sendProbe,
  setFollowsHolder,
  setWaitingProbe,
  updateRole,
} from './probes.js';
import { advanceTargetMeasurement, discardOpenMeasurements, needsTargetProbes } from './target-loss.js';
import { newPingTargetTracker, type TargetPath } from './target-path.js';
import type { AddresslessRole, RequestPace } from './target-state.js';
import { hasAnsweringPingTarget, probesNeeded, targetAnswersElsewhere } from './target.js';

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
  const pathsByNic: TargetPath[][] = [];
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
      .map(({ address }): TargetPath => ({
        nic,
        observed,
        address,
        target: (nic.targets[address] ??= newPingTargetTracker(now)),
      }))
      .filter(({ target }) => now - target.contact.askedAt >= fullPollIntervalMs(env) / 2);
    for (const path of paths) missed = closeRound(context, net, path) || missed;
    pathsByNic.push(paths);
  }
  for (const paths of pathsByNic) sendRound(context, net, paths);
  for (const paths of pathsByNic) for (const path of paths) advanceTargetMeasurement(context, path);
  return missed;
}

/**
 * Discards the NIC's unanswered requests while its addresses are moving, because they may have used an address that it
 * has since lost. Earlier misses still count, because a NIC that was dead before the move has not answered since.
 */
function discardPendingRequests(nic: NicState): void {
  for (const target of Object.values(nic.targets)) {
    discardOpenRequest(target.contact);
    setWaitingProbe(target.probes, null);
    discardOpenPing(target.pings);
    discardOpenMeasurements(target);
  }
}

/** Evaluates the previous round's requests. Returns whether a target that had been answering has just missed a reply. */
function closeRound(context: HealthContext, net: NetState, path: TargetPath): boolean {
  const { env, now } = context;
  const { nic, target } = path;
  const { contact, pings, probes } = target;
  const isFirstMiss = countMiss(contact);
  setWaitingProbe(probes, null);
  if (bridgedNetConfig(env, net.name).routed) return isFirstMiss;
  closePing(context, path);
  if (isLongSilent(env, target, now)) {
    leaveCurrentPhase(contact, 'dormant');
    forgetResolution(pings, 'silence');
  }
  // While the target answers nobody, its silence says nothing about this NIC.
  if (isDormant(target) && !targetAnswersElsewhere(context, net, nic)) capMissCount(contact);
  if (updateRole(context, net, path)) {
    forgetResolution(pings, 'new-role');
    // A new holder pings at the full rate, but the target's last answer is too old to count.
    if (probes.role.is === 'holder' && isDormant(target)) leaveCurrentPhase(contact, 'outdated');
  }
  return isFirstMiss;
}

/** Sends one NIC's requests. The targets take turns where the rate limit does not allow a request to each. */
function sendRound(context: HealthContext, net: NetState, paths: TargetPath[]): void {
  const { env, now } = context;
  if (bridgedNetConfig(env, net.name).routed) return paths.forEach((path) => sendPing(context, path));
  const taken: Partial<Record<RequestPace, true>> = {};
  const lastTurn = ({ target }: TargetPath): number => target.probes.last?.at ?? NEVER;
  for (const path of paths.sort((a, b) => lastTurn(a) - lastTurn(b))) {
    const { probes } = path.target;
    const request =
      probes.role.is === 'holder'
        ? pingAndPlan(context, net, path)
        : planWithoutAddress(context, net, path, probes.role);
    if (request !== null) {
      const { pace, waitsForHolder } = request;
      const takesTurns = pace === 'idle' || (pace === 'steady' && isLimited(context, path));
      if (!takesTurns || !taken[pace]) {
        if (waitsForHolder) setWaitingProbe(probes, pace);
        else sendProbe(context, path, pace);
      }
      if (takesTurns) taken[pace] = true;
    }
    presumeAnswerIfUnasked(env, path.target, now);
  }
}

/** Returns how fast a target should be asked that needs ARP or NDP requests. */
function paceFor(context: HealthContext, net: NetState, { nic, target }: TargetPath): RequestPace {
  const { env, now } = context;
  const isFull = net.polling === 'full';
  if (isDormant(target)) {
    const isDecisive = isFull && !hasAnsweringPingTarget(env, nic, now) && targetAnswersElsewhere(context, net, nic);
    if (!isDecisive) return 'idle';
  }
  const isInDoubt = target.contact.missed > 0 || target.contact.phase !== 'current';
  return isFull && isInDoubt && target.contact.missed <= env.cluster.timing.pollMisses ? 'urgent' : 'steady';
}

/** Sends a holder's ping if one is due, and returns the request that it needs in addition or instead. */
function pingAndPlan(context: HealthContext, net: NetState, path: TargetPath): Request | null {
  const { state, now } = context;
  const { target } = path;
  const request = { pace: paceFor(context, net, path), waitsForHolder: false };
  if (isDormant(target) && request.pace === 'idle') {
    if (macOf(context, path) !== undefined || !pingUnresolvedTarget(context, path)) return request;
    recordKernelProbe(target.probes, now);
    return null;
  }
  const isPingEnough =
    pingIfAllowed(context, path) &&
    target.pings.trust.is === 'trusted' &&
    !isUnderTest(state, net.name) &&
    !needsTargetProbes(context, target);
  return isPingEnough ? null : request;
}

/** Returns the request of a NIC that has no address to ping from. */
function planWithoutAddress(
  context: HealthContext,
  net: NetState,
  path: TargetPath,
  role: AddresslessRole,
): Request | null {
  const { env, now } = context;
  const { nic, address, target } = path;
  const holder = holderFor(context, path);
  const isIpv4 = ipFamily(address) === 4;
  if (holder === undefined || holder.nic.link !== 'up') {
    return { pace: paceFor(context, net, path), waitsForHolder: false };
  }
  // This NIC takes over two requests before the holder's silence is proven, so that its own result is known by then.
  const { missed } = holder.target.contact;
  const isHolderSilent = missed >= 2 && missed >= probesNeeded(context, net, [holder.target]) - 2;
  if (!isHolderSilent && !isDormant(holder.target)) {
    setFollowsHolder(role, true);
    const isRoutine = net.polling === 'light' && target.contact.missed === 0 && isTargetAnswering(env, target, now);
    return { pace: isRoutine ? 'idle' : paceFor(context, net, path), waitsForHolder: isIpv4 };
  }
  if (role.followsHolder && !isDormant(target)) leaveCurrentPhase(target.contact, 'outdated');
  setFollowsHolder(role, false);
  if (mayDifferFromHolder(context, net, nic, holder, { isHolderSilent })) {
    return { pace: paceFor(context, net, path), waitsForHolder: false };
  }
  if (isDormant(holder.target)) leaveCurrentPhase(target.contact, 'dormant');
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
  holder: TargetPath,
  { isHolderSilent }: { isHolderSilent: boolean },
): boolean {
  const { env, now } = context;
  const heardAt = nic.hears[holder.nic.key]?.at ?? NEVER;
  if (now - heardAt > env.cluster.timing.pollMs + pollGraceMs(env)) return true;
  const reachesOther = Object.values(holder.nic.targets).some(
    (it) => it.contact.missed === 0 && isTargetAnswering(env, it),
  );
  if (!isHolderSilent || reachesOther) return false;
  return net.polling === 'full' || targetAnswersElsewhere(context, net, holder.nic);
}
