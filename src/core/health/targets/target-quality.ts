/** Turns the measurements of the ping targets into rows of the table of paths. Each row describes a round trip. */

import { NEVER, type Ms } from '../../../base/time.js';
import type { Tally } from '../../wire/link-probe.js';
import type { NetState, NicState } from '../interfaces/nic-state.js';
import { paceOf } from '../quality/pace.js';
import { sumTallies } from '../quality/reception.js';
import type { HealthContextWithoutActions } from '../state.js';
import { isDormant, RESOLVED_WITHIN } from './contact.js';
import { hasScatteredLoss } from './target-loss.js';
import type { PingTargetTracker } from './target-state.js';
import { isSilenceEvidence } from './target.js';

const SLOW_SAMPLES = 20;

/** `sent` and `lost` cover the evidence window. Loss that a rate limit could explain is not counted. */
export interface MeasuredTargetPath extends Tally {
  target: string;
  /** `unknown` means that the target has not been asked lately, or that a rate limit could explain its loss. */
  state: 'clean' | 'lossy' | 'slow' | 'dead' | 'unknown';
  total: Tally;
  lossRatio: number;
  roundTripMs: Ms | null;
  jitterMs: Ms | null;
  leastMs: Ms | null;
}

function stateOf(
  { env, now }: HealthContextWithoutActions,
  nic: NicState,
  target: PingTargetTracker,
): MeasuredTargetPath['state'] {
  const { sampleMs, windowMs, outageMs } = paceOf(env.cluster);
  const { quality } = target;
  const { since, askedAt, answeredAt } = target.contact;
  if (quality === undefined || nic.link !== 'up' || now - askedAt > 2 * outageMs) return 'unknown';
  if (quality.lostRun >= env.cluster.timing.pollMisses && now - answeredAt >= RESOLVED_WITHIN) {
    const isProven = isSilenceEvidence(target) && now - Math.max(since, nic.linkAt ?? NEVER) >= RESOLVED_WITHIN;
    return isProven ? 'dead' : 'unknown';
  }
  const { test, latency } = quality;
  if (test?.lossy) return 'lossy';
  if (latency?.slowSince != null) return latency.at - latency.slowSince >= SLOW_SAMPLES * sampleMs ? 'slow' : 'clean';
  const isInDoubt = test !== null || isDormant(target) || hasScatteredLoss(quality, windowMs, now);
  return isInDoubt || answeredAt === NEVER ? 'unknown' : 'clean';
}

/** Returns one row for each ping target of the NIC. */
export function measureTargetPaths(context: HealthContextWithoutActions, nic: NicState): MeasuredTargetPath[] {
  return Object.entries(nic.targets).map(([address, target]) => {
    const state = stateOf(context, nic, target);
    const { slices = [], total = { sent: 0, lost: 0 }, test = null, latency = null } = target.quality ?? {};
    const { sent } = sumTallies(slices.flatMap(({ echo, probe }) => [echo, probe]));
    const lossRatio = state === 'dead' ? 1 : state === 'lossy' ? test!.lossy!.ratio : 0;
    const timed = state === 'dead' ? null : latency;
    return {
      target: address,
      state,
      sent,
      lost: Math.round(sent * lossRatio),
      total: { ...total },
      lossRatio,
      roundTripMs: timed?.meanMs ?? null,
      jitterMs: timed?.jitterMs ?? null,
      leastMs: timed?.leastMs ?? null,
    };
  });
}

/** Returns whether a path from a local NIC on the network to a ping target is dead, lossy or slow. */
export function hasTargetFault(context: HealthContextWithoutActions, net: NetState): boolean {
  return net.nics.some((name) => {
    const nic = context.state.nics[name]!;
    return Object.values(nic.targets).some((target) => !['clean', 'unknown'].includes(stateOf(context, nic, target)));
  });
}
