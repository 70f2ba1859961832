/** How long an orderly stop of the daemon may take. */
import type { Cluster } from '../config/cluster.js';
import type { Ms } from '../input.js';
import { allProgramsMs } from '../package/programs.js';

/** Longest wait for other nodes to take the packages over. */
export function leaveLatestMs(cluster: Cluster): Ms {
  return 6000 + allProgramsMs(cluster);
}

/** What nobody took is halted after that. A kernel that does not answer must not keep the daemon. */
export function stopLatestMs(cluster: Cluster): Ms {
  return leaveLatestMs(cluster) + allProgramsMs(cluster) + 2000;
}
