/** Derives the waits of an election from the configuration. */

import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';

/** Returns the minimum time for which a follower waits for its coordinator before it campaigns (rule E3). */
export function minElectionTimeoutMs(env: NodeEnvironment): Ms {
  return 2 * env.cluster.timing.heartbeatMs;
}

export function randomBetween(env: NodeEnvironment, low: number, high: number): number {
  return low + (high - low) * env.random();
}
