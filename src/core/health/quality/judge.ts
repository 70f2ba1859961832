/**
 * Turns the loss matrix into findings about the local NICs: which are blamed, which should give up their traffic and
 * to whom, and until when traffic must not return. Each node judges only its own NICs.
 */
import { backOffDelayMs } from '../../base/back-off.js';
import type { Ms } from '../../input.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import type { NetState, NicState } from '../interfaces/nic-state.js';
import type { HealthContext, HealthContextWithoutActions } from '../state.js';
import { setNicVerdict } from '../interfaces/verdict.js';
import { netQualityOf, nicQualityOf } from './access.js';
import { caveatForLoss } from './caveat.js';
import {
  farEnd,
  findBlame,
  findCleanerNics,
  isLossy,
  losesOnlyLarge,
  nearEnd,
  reachesTargetsWorse,
  touches,
} from './blame.js';
import { findUnimpairedNics, impairmentOf } from './impairment.js';
import { hasAddresses } from './load.js';
import { witnessTallies, type LossMatrix, type MeasuredPath } from './matrix.js';
import { FIRST_HOLD_MS, LONGEST_HOLD_MS, paceOf } from './pace.js';
import { lossRatio, sumTallies } from './reception.js';
import type { Blame, NetQuality, NicQuality } from './state.js';
import { trialDestination } from './transport.js';

/** Loss counts as a relapse if it returns within this time after a hold, or within another hold's length. */
const RELAPSE_WITHIN_MS: Ms = 3_600_000;
/** A NIC that loses this fraction of only its large frames has an MTU fault. Its repair is permanent, so it gets no hold. */
const MTU_FAULT_RATIO = 0.9;
/** Loss that the witness can locate makes a path lossy within this many samples. */
const ONSET_SAMPLES = 20;

/** Returns whether the verdict of any local NIC changed. */
export function judgeLocalNics(context: HealthContext, net: NetState, matrix: LossMatrix): boolean {
  const { state } = context;
  const quality = netQualityOf(state, net.name);
  const nics = net.nics.map((name) => state.nics[name]!);
  for (const nic of nics) updateFindings(context, nic, nicQualityOf(quality, nic.nic), matrix);
  for (const nic of nics) updateAvoidance(context, nic, quality);
  const avoided = avoidedNics(context, net, quality);
  let hasChanged = false;
  for (const nic of nics) {
    const own = quality.nics[nic.nic]!;
    if (own.avoided) own.avoided.cleaner = chooseCleanerNics(context, nic, own, matrix, avoided);
    hasChanged = updateVerdict(context, nic, own) || hasChanged;
  }
  return hasChanged;
}

function updateFindings(
  context: HealthContextWithoutActions,
  nic: NicState,
  own: NicQuality,
  matrix: LossMatrix,
): void {
  const partners = trackLossyPartners(context, nic.key, own, matrix);
  const blamed = updateBlame(context, nic.key, own, matrix);
  // The share of lost frames falls after a repair, which must not turn an MTU fault into random loss.
  own.isMtuFault ||=
    losesOnlyLarge(blamed) && lossRatio(sumTallies(blamed.map(({ large }) => large))) >= MTU_FAULT_RATIO;
  const better = blamed.length > 0 ? [] : partners.filter((other) => reachesTargetsWorse(matrix, nic.key, other));
  const known = blamed.length > 0 ? [] : (own.detour?.partners.filter((other) => partners.includes(other)) ?? []);
  if (known.length > 0) own.detour!.partners = [...new Set([...known, ...better])];
  else own.detour = confirm(context, own, 'detour', better);
}

/** Returns the NICs with which this one has a lossy path, and discards the witness's evidence about an earlier fault. */
function trackLossyPartners(
  { env, now }: HealthContextWithoutActions,
  key: string,
  own: NicQuality,
  { paths, witnesses }: LossMatrix,
): string[] {
  const lossy = paths.filter((path) => touches(path, key) && isLossy(path));
  const partners = [...new Set(lossy.map(({ from, to }) => (from === key ? to : from)))];
  const before = Object.keys(own.lossySince);
  if (before.some((other) => !partners.includes(other))) own.witness = [];
  else if (before.length === 0 && partners.length > 0)
    own.witness = own.witness.filter(({ at }) => now - at < ONSET_SAMPLES * paceOf(env.cluster).sampleMs);
  if (key in witnesses) witnesses[key] = witnessTallies(own);
  own.lossySince = Object.fromEntries(partners.map((other) => [other, own.lossySince[other] ?? now]));
  return partners;
}

/** Returns the paths for which the NIC is blamed. */
function updateBlame(
  context: HealthContextWithoutActions,
  key: string,
  own: NicQuality,
  matrix: LossMatrix,
): MeasuredPath[] {
  return (['sends', 'receives'] as const).flatMap((way) => {
    const paths = matrix.paths.filter((path) => nearEnd(path, way) === key);
    const remaining = paths.filter((path) => own.blame[way]?.partners.includes(farEnd(path, way)));
    if (remaining.length > 0 && remaining.every(isLossy)) return paths;
    const blame = confirm(context, own, way, findBlame(matrix, key, way));
    if (blame === null) delete own.blame[way];
    else own.blame[way] = blame;
    return blame === null ? [] : paths;
  });
}

/** The rows of the matrix differ in age, so a finding counts only if it is made again a sample later. */
function confirm(
  { env, now }: HealthContextWithoutActions,
  { suspectedAt }: NicQuality,
  finding: keyof NicQuality['suspectedAt'],
  partners: string[] | null,
): Blame | null {
  if (partners === null || partners.length === 0) {
    delete suspectedAt[finding];
    return null;
  }
  const since = (suspectedAt[finding] ??= now);
  return now - since >= paceOf(env.cluster).sampleMs ? { since, partners } : null;
}

function updateAvoidance(context: HealthContextWithoutActions, nic: NicState, quality: NetQuality): void {
  const { env, now } = context;
  const own = quality.nics[nic.nic]!;
  const isBlamed = own.blame.sends !== undefined || own.blame.receives !== undefined;
  const isBad = isBlamed || own.detour !== null || impairmentOf(own) !== null;
  if (isBad === (own.avoided !== null)) return;
  const { until, times } = own.hold;
  const holdMs = backOffDelayMs(times - 1, FIRST_HOLD_MS, LONGEST_HOLD_MS);
  if (!isBad) {
    if (!own.isMtuFault) own.hold = { until: own.avoided!.needsNoHold ? now : now + holdMs, times };
    own.avoided = null;
    own.isMtuFault = false;
    return;
  }
  const isRelapse = now < until + Math.max(RELAPSE_WITHIN_MS, holdMs);
  own.hold = { until, times: isRelapse ? times + 1 : 1 };
  own.avoided = { since: now, follows: findNicThatLossFollowed(context, nic, quality), cleaner: [] };
  // This finding lasts for the length of a hold by itself.
  if (own.transportFailedAt !== undefined) own.avoided.needsNoHold = true;
  if (hasAddresses(env, nic.nic)) quality.lastLeft = { nic: nic.key, at: now };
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
  const others = Object.entries(nics[nic.nic]!.lossySince).filter(([other]) => other !== lastLeft.nic);
  // Loss that began with the move cannot be found in less than a few samples.
  const isNew = Math.min(now, ...others.map(([, since]) => since)) - lastLeft.at > 4 * sampleMs;
  return hasTakenTraffic && isNew ? lastLeft.nic : null;
}

function avoidedNics({ env, state, now }: HealthContextWithoutActions, net: NetState, quality: NetQuality): string[] {
  const freshAfter = now - 2 * paceOf(env.cluster).outageMs;
  return [
    ...net.nics.filter((name) => quality.nics[name]!.avoided).map((name) => state.nics[name]!.key),
    ...Object.entries(quality.rows).flatMap(([key, row]) => (row.isAvoided && row.at > freshAfter ? key : [])),
  ];
}

function chooseCleanerNics(
  context: HealthContextWithoutActions,
  nic: NicState,
  own: NicQuality,
  matrix: LossMatrix,
  avoided: readonly string[],
): string[] {
  const { env, now } = context;
  const { avoided: state, detour } = own;
  const { since, follows, cleaner } = state!;
  // If the NIC that was left still loses frames without any traffic, the two faults are unrelated.
  if (follows !== null && now - since > paceOf(env.cluster).windowMs && avoided.includes(follows))
    state!.follows = null;
  if (state!.follows !== null || bridgedNetConfig(env, nic.net).quality?.reportOnly) return [];
  const proven = detour?.partners ?? findCleanerNics(matrix, nic.key, avoided);
  // After the test, the evidence no longer suffices for a new proof, but it would still show a new loss.
  const isStillClean = (other: string): boolean =>
    other in matrix.witnesses &&
    !matrix.paths.some(
      (path) => isLossy(path) && touches(path, other) && !avoided.includes(path.from) && !avoided.includes(path.to),
    );
  const unimpaired = findUnimpairedNics(context, nic, own);
  const all = new Set(unimpaired?.filter(isStillClean) ?? [...proven, ...cleaner.filter(isStillClean)]);
  return [...all].filter((other) => !avoided.includes(other)).sort();
}

function updateVerdict(context: HealthContext, nic: NicState, own: NicQuality): boolean {
  const { env, state } = context;
  const config = bridgedNetConfig(env, nic.net);
  const { verdict } = nic;
  const local = state.nets[nic.net]!.nics.filter((name) => own.avoided?.cleaner.includes(state.nics[name]!.key));
  const trialTo = trialDestination(netQualityOf(state, nic.net), nic.nic);
  if (trialTo !== null) verdict.loss = { state: 'lossy', cleaner: [trialTo], isTrial: true };
  else if (own.hold.times > 0 && !config.quality?.reportOnly)
    verdict.loss = own.avoided ? { state: 'lossy', cleaner: local } : { state: 'held', hold: own.hold };
  else delete verdict.loss;
  const caveat = caveatForLoss(state, nic);
  const { health, reason } = verdict;
  const isOurs = reason === 'lossy' || reason === 'small-frames' || reason === 'impaired';
  // Another defect is just as serious, and the NIC is evaluated again when it ends.
  if (health !== 'up' || !(isOurs || (caveat !== undefined && (reason === undefined || reason === 'unproven'))))
    return false;
  const cause = caveat ?? (reason === 'small-frames' ? 'long-frames-pass' : 'loss-ended');
  return setNicVerdict(context, config, nic, 'up', caveat, cause, { directions: Object.keys(own.blame) });
}
