/** Computes the duration of a lease, and the bounds of its expiry, from the timing settings. */

import type { Ms } from './time.js';

/** The assumed upper bound, ρ, on the rate error of each node's clock. */
export const MAX_CLOCK_RATE_ERROR = 0.001;

interface Bounds {
  nodeTimeoutMs: Ms;
  marginMs: Ms;
}

/** Returns T(d): how long another node must wait, on its own clock, until a lease of length `d` has certainly expired. */
export function safeWaitForLeaseExpiryMs(leaseMs: Ms, { marginMs }: Pick<Bounds, 'marginMs'>): Ms {
  return (1 + MAX_CLOCK_RATE_ERROR) * (leaseMs / (1 - MAX_CLOCK_RATE_ERROR) + marginMs);
}

/**
 * Returns the longest lease duration that has certainly expired after `nodeTimeout`, allowing for clock error and the
 * margin. It is rounded down to whole microseconds, and is not positive if no such duration exists.
 */
export function leaseMs({ nodeTimeoutMs, marginMs }: Bounds): Ms {
  return Math.floor((nodeTimeoutMs / (1 + MAX_CLOCK_RATE_ERROR) - marginMs) * (1 - MAX_CLOCK_RATE_ERROR) * 1000) / 1000;
}

/** The next pause may be longer than any so far. */
const RESERVE_FACTOR = 1.5;
const STEP_MS: Ms = 100;

/** Returns the `nodeTimeout` to recommend if two renewals of a lease can be this far apart. */
export function tolerantNodeTimeoutMs(gapMs: Ms): Ms {
  return Math.ceil((RESERVE_FACTOR * gapMs) / STEP_MS) * STEP_MS;
}
