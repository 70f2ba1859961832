/** Defines a copy job from the point of view of one node, and its possible outcomes. */

import { createHash } from 'node:crypto';
import { join, resolve } from 'node:path';
import type { Cluster } from '../../base/cluster.js';
import type { CopyJob } from '../../base/model/copy-job.js';
import { isPathWithin, nodeAddressOnNet } from '../../config/rules/copy-rules.js';

export interface CopyTarget {
  node: string;
  /** The host name or address that is passed to ssh. */
  host: string;
}

export interface CopyTask {
  job: CopyJob;
  package: string;
  /** The other nodes of the package. */
  targets: CopyTarget[];
  /** The directory that holds the job's replication state and results. Its path is the same on all nodes. */
  stateFolder: string;
  /**
   * The directory of the locks, by default `stateFolder`. Jobs under one directory take turns, because each would
   * otherwise see the other's temporary files.
   */
  lockFolder?: string;
  /** Set if another job has the same `path`, so that this one is known by its `include` list. */
  isPart?: true;
}

/** One file in which the target node differs. `extra` means that only the target has the file. */
export interface FileDifference {
  kind: 'new' | 'changed' | 'attributes' | 'extra';
  /** The path relative to the job's directory. The path of a directory ends with a slash. */
  name: string;
}

export interface CopyOutcome {
  /** The name of the target node. */
  to: string;
  /**
   * The result. `drift` means that the files were only compared, and differ. `waits` means that the target is offline
   * or busy, or that the precondition is not met.
   */
  result: 'done' | 'same' | 'drift' | 'waits' | 'refused' | 'failed';
  /** A sentence about the target node without the node's name, such as `is up to date`. */
  text: string;
  /**
   * The changes that were made, or that a copy would make. It is absent if the run did not get as far as comparing
   * files.
   */
  changes?: FileDifference[];
}

export function copyTasksForNode(cluster: Cluster, node: string, stateDir: string): CopyTask[] {
  // A directory's name depends only on what is copied, so that the marker survives renaming the
  // package or reordering its jobs.
  const folderFor = (...paths: string[]): string =>
    join(resolve(stateDir), 'copy', createHash('sha256').update(paths.join('\0')).digest('hex').slice(0, 16));
  const copying = cluster.packages.filter(({ copy }) => copy !== undefined);
  return copying
    .filter(({ nodes }) => nodes.includes(node))
    .flatMap(({ name, nodes, copy = [] }) =>
      copy.map((job): CopyTask => {
        const enclosing = copying
          .filter((other) => other.nodes.some((it) => nodes.includes(it)))
          .flatMap((other) => other.copy!.filter((it) => it !== job && isPathWithin(job.path, it.path)))
          .map(({ path }) => path);
        const isPart = job.include.length > 0 && enclosing.includes(job.path);
        return {
          job,
          package: name,
          targets: nodes
            .filter((other) => other !== node)
            .map((other) => ({ node: other, host: (job.net && nodeAddressOnNet(cluster, other, job.net)) ?? other })),
          stateFolder: folderFor(job.path, ...(isPart ? job.include.toSorted() : [])),
          ...(enclosing.length > 0 && { lockFolder: folderFor(enclosing.sort()[0]!) }),
          ...(isPart && { isPart }),
        };
      }),
    );
}

/** Returns the value of `--path` that selects only this job. */
export const selectorOf = ({ job, isPart }: CopyTask): string => (isPart ? `${job.path}/${job.include[0]}` : job.path);

/** Returns the job's name in messages, such as `/srv/www` or `/etc/{passwd,shadow}`. */
export function labelOf(task: CopyTask): string {
  const { path, include } = task.job;
  if (!task.isPart || include.length === 1) return selectorOf(task);
  return `${path}/{${include.slice(0, 3).join(',')}${include.length > 3 ? ',...' : ''}}`;
}

export const isCopyProblem = ({ result }: Pick<CopyOutcome, 'result'>): boolean =>
  result === 'refused' || result === 'failed' || result === 'drift';

export const errorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));
