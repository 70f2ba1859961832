/**
 * Tracks whether traffic should stay away from a local NIC, and to which NICs it may go instead.
 *
 *   clean ──a fault──▶ leaving ──the fault ends──▶ recovered, with a hold on failback that doubles with each relapse
 *     │                   ▲                           ▲
 *     │       the NIC that was left stays lossy       │
 *     │                   │                           │
 *     └─────────────▶ following ──the fault ends──────┘
 *
 * A fault leads to `following` if it began just as the NIC took over traffic. That traffic may be its cause, so it stays.
 * A new fault leaves `recovered` in the same two ways as `clean`.
 */

import type { Hold } from '../../../base/avoidance.js';
import { backOffDelayMs } from '../../../base/back-off.js';
import type { Ms } from '../../../base/time.js';
import type { NicState } from '../interfaces/nic-state.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import type { HealthContextWithoutActions } from '../state.js';
import { cleanerNicsOf, ongoingAvoidance } from './access.js';
import { findCleanerNics, isLossy, touches } from './blame.js';
import type { LossKind } from './findings.js';
import { findUnimpairedNics, impairmentOf } from './impairment.js';
import { hasAddresses } from './load.js';
import type { LossMatrix } from './matrix.js';
import { FIRST_HOLD_MS, LONGEST_HOLD_MS, paceOf } from './pace.js';
import type { NetQuality, NicQuality, OngoingAvoidance } from './state.js';

/** Loss counts as a relapse if it returns within this time after a hold, or within another hold's length. */
const RELAPSE_WITHIN_MS: Ms = 3_600_000;

const lengthOfHold = ({ times }: Hold): Ms => backOffDelayMs(times - 1, FIRST_HOLD_MS, LONGEST_HOLD_MS);

/** Begins or ends the avoidance. `loss` is what the NIC's findings show now. */
export function updateAvoidance(
  context: HealthContextWithoutActions,
  nic: NicState,
  quality: NetQuality,
  loss: LossKind,
): void {
  const own = quality.nics[nic.nic]!;
  const ongoing = ongoingAvoidance(own);
  if (loss === 'none' && impairmentOf(own) === null) {
    if (ongoing !== null) own.avoidance = { is: 'recovered', hold: holdAfter(ongoing, context.now) };
    return;
  }
  const avoidance = ongoing ?? beginAvoidance(context, nic, quality);
  // The share of lost frames falls after a repair, which must not turn an MTU fault into random loss.
  if (loss === 'mtu') avoidance.fault = 'mtu';
  own.avoidance = avoidance;
}

function beginAvoidance(context: HealthContextWithoutActions, nic: NicState, quality: NetQuality): OngoingAvoidance {
  const { env, now } = context;
  const { avoidance, transportFailedAt } = quality.nics[nic.nic]!;
  const { until, times } = avoidance.hold;
  const isRelapse = now < until + Math.max(RELAPSE_WITHIN_MS, lengthOfHold(avoidance.hold));
  const hold = { until, times: isRelapse ? times + 1 : 1 };
  const fault = transportFailedAt === undefined ? 'other' : 'tcp-udp';
  const follows = findNicThatLossFollowed(context, nic, quality);
  if (hasAddresses(env, nic.nic)) quality.lastLeft = { nic: nic.key, at: now };
  if (follows !== null) return { is: 'following', since: now, fault, hold, follows };
  return { is: 'leaving', since: now, fault, hold, cleaner: [] };
}

function holdAfter({ fault, hold }: OngoingAvoidance, now: Ms): Hold {
  switch (fault) {
    case 'mtu':
      // Its repair is permanent, so it gets no hold.
      return hold;
    case 'tcp-udp':
      // This finding lasts for the length of a hold by itself.
      return { until: now, times: hold.times };
    case 'other':
      return { until: now + lengthOfHold(hold), times: hold.times };
  }
}

/** Returns the NIC whose traffic came to this one just before its loss began, or null. */
function findNicThatLossFollowed(
  { env, now }: HealthContextWithoutActions,
  nic: NicState,
  { lastLeft, nics }: NetQuality,
): string | null {
  const { sampleMs, windowMs } = paceOf(env.cluster);
  if (lastLeft === null || lastLeft.nic === nic.key || now - lastLeft.at > 2 * windowMs) return null;
  const hasTakenTraffic =
    lastLeft.nic.startsWith(`${env.self.name}/`) ||
    Object.values(env.jobs).some(({ state, since }) => state === 'running' && since > lastLeft.at - sampleMs);
  const others = Object.entries(nics[nic.nic]!.findings.lossySince).filter(([other]) => other !== lastLeft.nic);
  // Loss that began with the move cannot be found in less than a few samples.
  const isNew = Math.min(now, ...others.map(([, since]) => since)) - lastLeft.at > 4 * sampleMs;
  return hasTakenTraffic && isNew ? lastLeft.nic : null;
}

/** Decides where the NIC's traffic may go. `avoided` lists the NICs of all nodes that are avoided now. */
export function updateDestinations(
  context: HealthContextWithoutActions,
  nic: NicState,
  own: NicQuality,
  matrix: LossMatrix,
  avoided: readonly string[],
): void {
  const { env, now } = context;
  if (own.avoidance.is === 'following') {
    const { since, fault, hold, follows } = own.avoidance;
    // If the NIC that was left still loses frames without any traffic, the two faults are unrelated.
    if (now - since > paceOf(env.cluster).windowMs && avoided.includes(follows)) {
      own.avoidance = { is: 'leaving', since, fault, hold, cleaner: [] };
    }
  }
  if (own.avoidance.is === 'leaving') own.avoidance.cleaner = chooseCleanerNics(context, nic, own, matrix, avoided);
}

function chooseCleanerNics(
  context: HealthContextWithoutActions,
  nic: NicState,
  own: NicQuality,
  matrix: LossMatrix,
  avoided: readonly string[],
): string[] {
  if (bridgedNetConfig(context.env, nic.net).quality?.reportOnly) return [];
  const proven = own.findings.detour?.partners ?? findCleanerNics(matrix, nic.key, avoided);
  // After the test, the evidence no longer suffices for a new proof, but it would still show a new loss.
  const isStillClean = (other: string): boolean =>
    other in matrix.witnesses &&
    !matrix.paths.some(
      (path) => isLossy(path) && touches(path, other) && !avoided.includes(path.from) && !avoided.includes(path.to),
    );
  const unimpaired = findUnimpairedNics(context, nic, own);
  const all = new Set(unimpaired?.filter(isStillClean) ?? [...proven, ...cleanerNicsOf(own).filter(isStillClean)]);
  return [...all].filter((other) => !avoided.includes(other)).sort();
}
