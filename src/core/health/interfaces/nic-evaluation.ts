/**
 * Decides from the collected evidence whether each NIC is up, suspect or down. It evaluates all NICs of a network while
 * they are tested at the fast rate (full polling), and the recovering NICs that are waiting for their up delay.
 */

import type { Net } from '../../../base/cluster.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { Cause } from '../../reporting/cause.js';
import type { DownReason, NicUpCaveat } from '../../status.js';
import { steerBond } from '../bonds/steering.js';
import { bridgedNetConfig, targetsOnBridgedNet } from '../poller/bridged.js';
import { buildConnectivityMatrix, LATE_POLL_TOLERANCE_FRACTION, type ConnectivityMatrix } from '../poller/matrix.js';
import { receptionTimesInReport } from '../poller/reception-times.js';
import { missedFramesThreshold, fullPollIntervalMs, worstNetFrameLossRate } from '../poller/window.js';
import { caveatForLoss } from '../quality/caveat.js';
import { nicsWithCarrier, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import {
  hasAnsweringPingTarget,
  isAwaitingFirstTargetReply,
  isAwaitingTargetRequests,
  pingTargetEvidence,
} from '../targets/target.js';
import { isAwaitingRxCounterUpdate, isRxCounterStalled } from './counter.js';
import { hasSignOfRepair } from './new-evidence.js';
import { diagnoseNic, summarizeReachability, type NicFinding, type NicReachability } from './nic-diagnosis.js';
import { isBonded, type NetState, type NicKey, type NicState } from './nic-state.js';
import { diagnoseRoutedNic } from './routed-diagnosis.js';
import { setNicVerdict } from './verdict.js';

const LINK_REASONS = { down: 'carrier', admin: 'admin', missing: 'missing' } as const;

const FAILURE_FINDINGS: NicFinding[] = ['silent', 'deaf', 'mute', 'unreachable'];

/**
 * Handles a link change. A lost link marks the NIC down immediately, and a restored link starts the up delay. Returns
 * whether the verdict changed.
 */
export function evaluateLinkChange(context: HealthContext, nic: NicState): boolean {
  const { env } = context;
  const net = bridgedNetConfig(env, nic.net);
  const { link } = nic;
  if (link === 'unseen') return false;
  if (link !== 'up') return setNicVerdict(context, net, nic, 'down', LINK_REASONS[link], LINK_REASONS[link], { link });
  // The first observation of a NIC is not a recovery, so it needs no up delay.
  if (nic.waitingSince === NEVER && nic.verdict.health === 'suspect') {
    return setNicVerdict(context, net, nic, 'up', 'unproven', 'observed', { link });
  }
  return startWaiting(context, net, nic, 'carrier-returned', { link });
}

function startWaiting(
  context: HealthContext,
  net: Net,
  nic: NicState,
  cause: Cause,
  evidence: Record<string, unknown>,
): boolean {
  const { state, now } = context;
  nic.waitingSince = now;
  state.nets[nic.net]!.unsettled = true;
  return setNicVerdict(context, net, nic, 'suspect', 'waiting', cause, evidence);
}

export interface NicEvaluation {
  /** Whether another evaluation must follow, because evidence is still missing or a verdict has just changed. */
  isUnsettled: boolean;
  hasVerdictChanged: boolean;
}

/** Evaluates every NIC with carrier over the window that ends now. */
export function evaluateNicHealthOnNet(context: HealthContext, net: NetState): NicEvaluation {
  const { env, state, now } = context;
  if (bridgedNetConfig(env, net.name).routed) return evaluateRoutedNic(context, net);
  const frames = missedFramesThreshold(env, worstNetFrameLossRate(context, net));
  const hearing = buildConnectivityMatrix(context, net, frames);
  const windowMs = frames * fullPollIntervalMs(env);
  let isUnsettled = false;
  let hasVerdictChanged = false;
  for (const nic of nicsWithCarrier(state, net)) {
    const evidence = {
      nic: nic.key,
      hearing,
      target: pingTargetEvidence(context, net, nic),
      proven: nic.proven,
      wasApartFrom: (sender: NicKey) => wasApartFrom(context, net, nic, sender),
      missesHosts: now >= (nic.missedHost?.provenAt ?? Infinity),
      wholeWindow: now - nic.windowFrom >= windowMs + LATE_POLL_TOLERANCE_FRACTION * fullPollIntervalMs(env),
    };
    isUnsettled ||=
      evidence.target === 'undecided' && (isAwaitingFirstTargetReply(nic, now) || isAwaitingTargetRequests(nic, now));
    const reachability = summarizeReachability(evidence);
    const finding = deferUntilWindowComplete(net, nic, hearing, reachability, diagnoseNic(evidence, reachability));
    const isFailing = FAILURE_FINDINGS.includes(finding);
    if (isBonded(nic) && steerBond(context, net, nic, { isFailing }) === 'steering') {
      isUnsettled = true;
      continue;
    }
    // Silence alone never clears a verdict: the hosts that proved a failure may have failed too.
    if (nic.verdict.health === 'down' && isInconclusive(finding, reachability) && !hasSignOfRepair(context, net, nic)) {
      continue;
    }
    const result = applyFinding(context, nic, finding, { ...reachability, target: evidence.target, windowMs });
    isUnsettled ||= result !== 'settled';
    hasVerdictChanged ||= result === 'changed';
  }
  return { isUnsettled, hasVerdictChanged };
}

/** Returns whether the finding shows neither a fault of the NIC, nor that it works in both directions. */
function isInconclusive(finding: NicFinding, { hears, heardBy }: NicReachability): boolean {
  if (finding === 'one-way') return hears.length === 0 || heardBy.length === 0;
  return finding === 'isolated' || finding === 'unproven';
}

/** A NIC receives a frame from one of its siblings with every poll, so this many polls without one are no random loss. */
const APART_POLLS = 10;

/** Most NICs send nothing during light polling, so a sender's absence shows a split only if the siblings were absent too. */
function wasApartFrom(
  { env, state }: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
  sender: NicKey,
): boolean {
  const before = nic.heardAnyAt - APART_POLLS * env.cluster.timing.pollMs;
  const wasAbsent = (key: NicKey): boolean => Math.max(nic.hears[key]?.at ?? NEVER, state.startedAt) < before;
  const siblings = nicsWithCarrier(state, net).filter((it) => it !== nic && it.verdict.health !== 'down');
  return (
    wasAbsent(sender) &&
    siblings.length > 0 &&
    siblings.every(({ key, linkAt = NEVER }) => linkAt < before && wasAbsent(key))
  );
}

/** Evaluates this node's only NIC on a routed network. */
export function evaluateRoutedNic(context: HealthContext, net: NetState): NicEvaluation {
  const [nic] = nicsWithCarrier(context.state, net);
  if (nic === undefined) return { isUnsettled: false, hasVerdictChanged: false };
  const finding = diagnoseRoutedNic(context, net, nic);
  if (finding === 'undecided') return { isUnsettled: true, hasVerdictChanged: false };
  const result = applyFinding(context, nic, finding, { targets: Object.keys(nic.targets) });
  return { isUnsettled: result !== 'settled', hasVerdictChanged: result === 'changed' };
}

/**
 * Leaves a NIC's health unchanged until every pair of NICs has been observed for a whole measurement window, because
 * contrary evidence may still arrive. Frames in both directions, however, are enough to prove that a NIC works.
 */
function deferUntilWindowComplete(
  net: NetState,
  nic: NicState,
  hearing: ConnectivityMatrix,
  reachability: NicReachability,
  finding: NicFinding,
): NicFinding {
  if (finding === 'undecided' || FAILURE_FINDINGS.includes(finding)) return finding;
  const { health, reason } = nic.verdict;
  const plain = health === 'suspect' || (health === 'up' && (reason === undefined || reason === 'unproven'));
  const isBidirectional = reachability.hears.length > 0 && reachability.heardBy.length > 0;
  if (finding === 'up' && (plain || (health === 'down' && isBidirectional))) return 'up';
  const open = net.members.some(({ key }) => key !== nic.key && hearing.relation(nic.key, key) === 'undecided');
  return open ? 'undecided' : finding;
}

/** Returns whether the NIC's verdict has `changed`, is still `open` for lack of evidence, or is `settled`. */
function applyFinding(
  context: HealthContext,
  nic: NicState,
  finding: NicFinding,
  evidence: Record<string, unknown>,
): 'changed' | 'open' | 'settled' {
  const { env, now } = context;
  const net = bridgedNetConfig(env, nic.net);
  const { health, reason } = nic.verdict;
  switch (finding) {
    case 'undecided':
      return health === 'suspect' && reason === 'missed' ? 'open' : 'settled';
    case 'silent':
    case 'deaf':
    case 'mute':
    case 'unreachable':
      if (shouldMarkDown(context, net, nic, finding)) {
        return setNicVerdict(context, net, nic, 'down', finding, finding, evidence) ? 'changed' : 'settled';
      }
      if (markWorking(context, net, nic, finding, evidence)) return 'changed';
      return isAwaitingRxCounterUpdate(nic, env.cluster.timing.pollMs, now) ? 'open' : 'settled';
    case 'split':
    case 'one-way':
    case 'isolated':
    case 'unproven':
      return markWorking(context, net, nic, finding, evidence) ? 'changed' : 'settled';
    case 'up':
      return markWorking(context, net, nic, undefined, evidence) ? 'changed' : 'settled';
  }
}

/**
 * Returns whether a diagnosis marks the NIC down. If failure detection is set to `inout`, that happens only if the NIC
 * neither sends nor receives and its receive counter has stalled. Other faults are then only reported.
 */
function shouldMarkDown(
  { env, now }: HealthContextWithoutActions,
  net: Net,
  nic: NicState,
  reason: DownReason,
): boolean {
  if (net.failureDetection === 'inonly_or_inout') return true;
  return reason === 'silent' && isRxCounterStalled(nic, env.cluster.timing.pollMs, now);
}

/** Handles a finding that does not mark the NIC down. A NIC that was down must first wait for its up delay. */
function markWorking(
  context: HealthContext,
  net: Net,
  nic: NicState,
  note: NicUpCaveat | DownReason | undefined,
  evidence: Record<string, unknown>,
): boolean {
  const { health, reason } = nic.verdict;
  const cause = note ?? 'heard';
  if (health === 'down') return startWaiting(context, net, nic, cause, evidence);
  if (health === 'suspect' && reason === 'waiting') return false;
  return setNicVerdict(context, net, nic, 'up', note ?? caveatForLoss(context.state, nic), cause, evidence);
}

/** Marks the NICs up that have received frames for `upDelay`. Returns whether any verdict changed. */
export function markNicsUpAfterUpDelay(context: HealthContext, net: NetState): boolean {
  const { env, state, now } = context;
  const { upDelayMs, routed } = bridgedNetConfig(env, net.name);
  const { pollMs } = env.cluster.timing;
  let changed = false;
  let waiting = false;
  for (const nic of nicsWithCarrier(state, net)) {
    const { health, reason } = nic.verdict;
    if (health !== 'suspect' || reason !== 'waiting') continue;
    const receives = nic.proven && now - nic.heardAnyAt < 5 * pollMs;
    const since = receives ? Math.max(nic.waitingSince, nic.receivingSince) : aloneSince(context, net, nic, pollMs);
    if (now - since < upDelayMs) {
      waiting = true;
      continue;
    }
    // A NIC that is alone on its network receives no test frames from other NICs, but a ping target that answers proves
    // just as well that it works.
    const needsNoProof = routed === true && targetsOnBridgedNet(env, env.self.name, net.name).length === 0;
    const note =
      receives || needsNoProof || hasAnsweringPingTarget(env, nic, now)
        ? caveatForLoss(context.state, nic)
        : 'unproven';
    const evidence = { receivingForMs: now - since, upDelayMs };
    changed =
      setNicVerdict(context, bridgedNetConfig(env, net.name), nic, 'up', note, 'up-delay-over', evidence) || changed;
  }
  net.unsettled = waiting;
  return changed;
}

/**
 * Returns since when a recovering NIC has been waiting with no other NIC that could send it test frames, or `now` if
 * there is one. Without one, only the up delay can decide. NICs that have received no test frame recently do not
 * count, because the network may be dropping them.
 */
function aloneSince({ state, now }: HealthContextWithoutActions, net: NetState, nic: NicState, pollMs: Ms): Ms {
  const isRecent = (at: Ms): boolean => now - at < 5 * pollMs;
  const others = nicsWithCarrier(state, net).some(
    (other) => other !== nic && other.proven && isRecent(other.heardAnyAt),
  );
  const peers = Object.values(net.reports).some((report) =>
    Object.values(receptionTimesInReport(report)).some(({ at }) => isRecent(at)),
  );
  return others || peers ? now : nic.waitingSince;
}
