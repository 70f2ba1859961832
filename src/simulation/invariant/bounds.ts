/** Computes upper time limits from the configured timing and from measurements of real kernels. */

import type { LossFault } from '../../../drivers/scenario/fault.js';
import type { HealthCheck, Net, Timing } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';

/** The longest time for which the kernel may block one call. */
const KERNEL_HOLDS_MS: Ms = 250;
/** An allowance for rounding errors, timer jitter and the few hundred short calls of a large change. */
const SLACK_MS: Ms = 50;

/** Returns the longest time from the first call of a kernel change to the last, assuming that a single call is blocked. */
export function maxKernelChangeMs(): Ms {
  return KERNEL_HOLDS_MS + SLACK_MS;
}

/**
 * Returns the longest time from a carrier loss until the addresses are on a healthy standby NIC. It covers detection,
 * evaluation by the next poll, and the change itself.
 */
export function maxNicFailoverMs({ carrierPollMs, pollMs }: Timing): Ms {
  return carrierPollMs + pollMs + 2 * maxKernelChangeMs();
}

/** Returns the time from a change of a service until all of these checks have noticed it, in either direction. */
export function maxCheckDetectionMs(checks: readonly HealthCheck[] = []): Ms {
  return Math.max(0, ...checks.map((it) => (Math.max(it.fall, it.rise) + 1) * (it.everyMs + it.timeoutMs)));
}

/** Returns the same for a service that accepts or refuses each connection at once, so that no attempt times out. */
export function maxPromptCheckDetectionMs(checks: readonly HealthCheck[] = []): Ms {
  return Math.max(0, ...checks.map((it) => Math.max(it.fall, it.rise) * it.everyMs));
}

/**
 * Returns the longest time from the start of random loss on a NIC until its traffic has moved. Most of it depends on
 * chance, so this is a time that about one run in a million exceeds. `partners` counts the other NICs of the network.
 */
export function maxLossDetectionMs(
  { pollMs }: Timing,
  { percent, frames }: LossFault,
  { routed }: Net,
  partners: number,
): Ms {
  const slowdown = Math.max(1, pollMs / 200);
  // The polls reveal the loss of small frames. Each partner sends a large one only about every 3 s.
  // A routed network has no polls, and may carry only one heartbeat a second.
  const frameEveryMs = frames === 'large' ? 3000 / partners : routed ? 1000 / partners : 200;
  const untilTestMs = (14 * frameEveryMs * 100) / percent;
  // With one partner, the evidence comes from the few requests that a ping target may be sent.
  const testMs = 15_000 + (partners === 1 ? 600_000 / percent : 0);
  return slowdown * (untilTestMs + testMs);
}
