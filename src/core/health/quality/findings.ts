/** Finds in the loss matrix what is wrong with one local NIC: that it loses frames itself (blame), or that its path does (detour). */

import type { HealthContextWithoutActions } from '../state.js';
import { isBlamed } from './access.js';
import { farEnd, findBlame, isLossy, losesOnlyLarge, nearEnd, reachesTargetsWorse, touches } from './blame.js';
import { witnessTallies, type LossMatrix, type MeasuredPath } from './matrix.js';
import { paceOf } from './pace.js';
import { lossRatio, sumTallies } from './reception.js';
import type { Blame, LossFindings, NicQuality } from './state.js';
import { discardWitnessTallies, keepRecentWitnessTallies } from './witness.js';

/** A NIC that loses this fraction of only its large frames has an MTU fault. */
const MTU_FAULT_RATIO = 0.9;
/** Loss that the witness can locate makes a path lossy within this many samples. */
const ONSET_SAMPLES = 20;

export type LossKind = 'none' | 'mtu' | 'random';

/** Updates the findings, and returns which kind of loss they show now. */
export function updateFindings(
  context: HealthContextWithoutActions,
  key: string,
  own: NicQuality,
  matrix: LossMatrix,
): LossKind {
  const { findings } = own;
  const partners = trackLossyPartners(context, key, own, matrix);
  const blamed = updateBlame(context, key, findings, matrix);
  const unexplained = blamed.length > 0 ? [] : partners;
  const better = unexplained.filter((other) => reachesTargetsWorse(matrix, key, other));
  const known = findings.detour?.partners.filter((other) => unexplained.includes(other)) ?? [];
  if (known.length > 0) findings.detour!.partners = [...new Set([...known, ...better])];
  else findings.detour = confirm(context, findings, 'detour', better);

  if (losesOnlyLarge(blamed) && lossRatio(sumTallies(blamed.map(({ large }) => large))) >= MTU_FAULT_RATIO) {
    return 'mtu';
  }
  return isBlamed(findings) || findings.detour !== null ? 'random' : 'none';
}

/** Returns the NICs with which this one has a lossy path, and discards the witness's evidence about an earlier fault. */
function trackLossyPartners(
  { env, now }: HealthContextWithoutActions,
  key: string,
  own: NicQuality,
  { paths, witnesses }: LossMatrix,
): string[] {
  const { findings } = own;
  const lossy = paths.filter((path) => touches(path, key) && isLossy(path));
  const partners = [...new Set(lossy.map(({ from, to }) => (from === key ? to : from)))];
  const before = Object.keys(findings.lossySince);
  if (before.some((other) => !partners.includes(other))) {
    discardWitnessTallies(own);
  } else if (before.length === 0 && partners.length > 0) {
    keepRecentWitnessTallies(own, now, ONSET_SAMPLES * paceOf(env.cluster).sampleMs);
  }
  if (key in witnesses) witnesses[key] = witnessTallies(own);
  findings.lossySince = Object.fromEntries(partners.map((other) => [other, findings.lossySince[other] ?? now]));
  return partners;
}

/** Returns the paths for which the NIC is blamed. */
function updateBlame(
  context: HealthContextWithoutActions,
  key: string,
  findings: LossFindings,
  matrix: LossMatrix,
): MeasuredPath[] {
  return (['sends', 'receives'] as const).flatMap((way) => {
    const paths = matrix.paths.filter((path) => nearEnd(path, way) === key);
    const remaining = paths.filter((path) => findings.blame[way]?.partners.includes(farEnd(path, way)));
    if (remaining.length > 0 && remaining.every(isLossy)) return paths;
    const blame = confirm(context, findings, way, findBlame(matrix, key, way));
    if (blame === null) delete findings.blame[way];
    else findings.blame[way] = blame;
    return blame === null ? [] : paths;
  });
}

/** The rows of the matrix differ in age, so a finding counts only if it is made again a sample later. */
function confirm(
  { env, now }: HealthContextWithoutActions,
  { suspectedAt }: LossFindings,
  finding: keyof LossFindings['suspectedAt'],
  partners: string[] | null,
): Blame | null {
  if (partners === null || partners.length === 0) {
    delete suspectedAt[finding];
    return null;
  }
  const since = (suspectedAt[finding] ??= now);
  return now - since >= paceOf(env.cluster).sampleMs ? { since, partners } : null;
}
