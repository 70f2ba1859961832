/** Derives the intervals of the loss measurement from `poll`. The figures in the comments are for the default. */

import type { Cluster } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import type { Ms } from '../../../base/time.js';

/** The bounds of the time for which traffic does not return to a NIC that it has left. They do not depend on `poll`. */
export const FIRST_HOLD_MS: Ms = 300_000;
export const LONGEST_HOLD_MS: Ms = 64 * FIRST_HOLD_MS;

export interface Pace {
  /** The interval between probes on a clean network: 2 s. */
  idleMs: Ms;
  /** The interval between two rounds of a test, each with a small and a large probe: 20 ms. */
  testMs: Ms;
  /** The length of one sample: 500 ms. */
  sampleMs: Ms;
  /** The period that the evidence covers: 30 s. */
  windowMs: Ms;
  /** A longer silence is an outage, which the polls deal with: 5 s. */
  outageMs: Ms;
}

/** With more networks than this, idle probes become rarer, so that their total rate stays the same. */
const NETS_AT_FULL_PACE = 16;
const SLOWDOWN_MAX = 5;

export const paceOf = memoizeByObject(({ timing: { pollMs }, nets }: Cluster): Pace => {
  const testMs = Math.max(20, pollMs / 10);
  const idleMs = 10 * pollMs * Math.min(SLOWDOWN_MAX, Math.ceil(nets.length / NETS_AT_FULL_PACE));
  const sampleMs = 25 * testMs;
  return { idleMs, testMs, sampleMs, windowMs: 60 * sampleMs, outageMs: Math.max(10 * sampleMs, 2.5 * idleMs) };
});
