/** Averages the round-trip times of the requests to a ping target. */

import { NEVER, type Ms } from '../../../base/time.js';
import type { NicState } from '../interfaces/nic-state.js';
import { limitsOf } from '../quality/matrix.js';
import { usualRoundTripMs } from '../quality/usual-round-trips.js';
import type { HealthContextWithoutActions } from '../state.js';
import type { TargetLatency } from './target-state.js';

const SLOW_MARGIN_MS: Ms = 50;
const GAIN = 1 / 8;

export function recordTargetRoundTrip(
  { env, state, now }: HealthContextWithoutActions,
  nic: NicState,
  address: string,
  known: TargetLatency | null,
  roundTripMs: Ms,
): TargetLatency {
  const { meanMs = roundTripMs, jitterMs = 0, lastMs = roundTripMs } = known ?? {};
  const leastMs = known?.leastMs ?? Math.min(roundTripMs, usualRoundTripMs(state, nic.key, address));
  // A router answers more slowly than it forwards, so a limit that suits the nodes can only raise the margin.
  const limitMs = Math.max(limitsOf(env, nic.net).latencyMs ?? 0, leastMs + SLOW_MARGIN_MS);
  return {
    meanMs: meanMs + (roundTripMs - meanMs) * GAIN,
    jitterMs: jitterMs + (Math.abs(roundTripMs - lastMs) - jitterMs) * GAIN,
    leastMs: Math.min(leastMs, roundTripMs),
    lastMs: roundTripMs,
    at: now,
    slowSince: roundTripMs > limitMs ? (known?.slowSince ?? now) : null,
    slowAt: roundTripMs > limitMs ? now : (known?.slowAt ?? NEVER),
  };
}
