/**
 * Finds the processes that a start command has left running. The keeper's protocol has no PIDs, and a keeper outlives
 * upgrades. However, every keeper forks one `baton-run` for each run, and the kernel lists children in the order of their
 * creation. If an older run is just ending, the result can be wrong. That costs an extra or a later monitor, and no more.
 */

import { readFileSync } from 'node:fs';

/** The number of processes that are watched for one program. */
const PROCESSES_MAX = 8;

/**
 * Returns the oldest processes of the run that have no parent within it, such as the master process of a daemon.
 * `alive` lists the IDs of the keeper's runs, oldest first.
 */
export function findDaemonsOfRun(keeperPid: number, alive: Iterable<string>, id: string): number[] {
  const supervisor = childrenOf(keeperPid)[[...alive].indexOf(id)];
  return supervisor === undefined ? [] : childrenOf(supervisor).slice(0, PROCESSES_MAX);
}

/** The list is empty if the process has exited, or if the kernel was built without CONFIG_PROC_CHILDREN. */
function childrenOf(pid: number): number[] {
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').split(' ').filter(Boolean).map(Number);
  } catch {
    return [];
  }
}
