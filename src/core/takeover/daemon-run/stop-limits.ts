/** Defines how long an orderly stop of the daemon may take. */

import type { Cluster } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import { totalMoveDelayFromDrainsMs } from '../../placement/planned-moves/relayed-move.js';
import { maxDelayFromPlannedStopsMs, totalMoveDelayFromProgramsMs } from '../../placement/programs.js';

/** Returns the longest time to wait for other nodes to take over the packages, and for their connections to drain. */
export function handoverTimeoutMs(cluster: Cluster): Ms {
  return 6000 + totalMoveDelayFromProgramsMs(cluster) + totalMoveDelayFromDrainsMs(cluster);
}

/**
 * Returns the total time limit of a stop. It includes stopping the packages that no node took, and ensures that an
 * unresponsive kernel cannot keep the daemon alive.
 */
export function stopTimeoutMs(cluster: Cluster): Ms {
  return handoverTimeoutMs(cluster) + totalMoveDelayFromProgramsMs(cluster) + 2000;
}

/** Returns the longest time that a stop can take, including the slow stops of units that suspend its limit. */
export function longestStopMs(cluster: Cluster): Ms {
  return stopTimeoutMs(cluster) + maxDelayFromPlannedStopsMs(cluster.packages);
}
