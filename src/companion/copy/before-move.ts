/**
 * Copies a package's files to the standby before a drill (a test failover) or an operator's move. Otherwise the standby
 * would serve outdated files, and its changes would conflict with the active node's files.
 */

import type { Cluster } from '../../base/cluster.js';
import { hasFilesToCopy } from '../../base/configured/copied-files.js';
import { runCopyWorker } from './launch.js';
import { copyOutcomeSentence } from './results.js';
import { errorMessage, type CopyTask } from './task.js';

export interface PreDrillCopyRequest {
  packages: string[];
  from: string;
  to: string;
  dryRun: boolean;
}

/**
 * Copies the files to the target node. It returns null if that node has them (or would, in a dry run), and otherwise
 * the reason why not.
 */
export type CopyFilesBeforeDrill = (copy: PreDrillCopyRequest, signal: AbortSignal) => Promise<string | null>;

/**
 * Returns the function that copies files before a drill. `tasks` returns this node's copy tasks with their full command
 * arguments, and is called only if there is something to copy.
 */
export function createPreDrillCopier(
  { packages: all }: Cluster,
  node: string,
  runDir: string,
  tasks: () => CopyTask[] | Promise<CopyTask[]>,
): CopyFilesBeforeDrill {
  return async ({ packages, from, to, dryRun }, signal) => {
    if (!all.some((pkg) => packages.includes(pkg.name) && hasFilesToCopy(pkg))) return null;
    if (from !== node || process.getuid?.() !== 0) {
      return `the package's files must be copied to the standby node first, so run the drill as root on ${from}`;
    }
    const order = { packages, to, dryRun, keepsReplaced: false };
    const { failure } = await copyPackagesToNode(tasks, order, runDir, signal);
    return failure && `the package's files could not be copied to the standby node: ${failure}`;
  };
}

export interface CopyReport {
  /** The first failure, or null if there is none. */
  failure: string | null;
  /** A sentence for each job that has updated the node. */
  updates: string[];
}

/** Runs the jobs of these packages that copy, for one target node. */
export async function copyPackagesToNode(
  tasks: () => CopyTask[] | Promise<CopyTask[]>,
  { packages, to, dryRun, keepsReplaced }: Omit<PreDrillCopyRequest, 'from'> & { keepsReplaced: boolean },
  runDir: string,
  signal: AbortSignal,
): Promise<CopyReport> {
  const failures: string[] = [];
  const updates: string[] = [];
  try {
    for (const fullTask of await tasks()) {
      if (!packages.includes(fullTask.package) || fullTask.job.does !== 'copy') continue;
      const task = { ...fullTask, targets: fullTask.targets.filter((it) => it.node === to) };
      // The other jobs still run after a failure, because the operator may move the package anyway.
      const does = dryRun ? 'dry-run' : 'copy';
      for (const outcome of await runCopyWorker({ task, does, keepsReplaced, runDir }, signal)) {
        if (outcome.result === 'done') updates.push(copyOutcomeSentence(task, outcome));
        else if (outcome.result !== 'same') failures.push(copyOutcomeSentence(task, outcome));
      }
    }
  } catch (error) {
    failures.push(errorMessage(error));
  }
  return { failure: failures[0] ?? null, updates };
}
