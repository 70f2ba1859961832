/** Defines a copy job from the point of view of one node, and its possible outcomes. */
import { createHash } from 'node:crypto';
import { join, resolve } from 'node:path';
import type { Cluster } from '../../config/cluster.js';
import type { CopyJob } from '../../config/model/copy-job.js';
import { nodeAddressOnNet } from '../../config/rules/copy-rules.js';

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
  /** The directory that holds the job's replication state, locks and results. Its path is the same on all nodes. */
  stateFolder: string;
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
  return cluster.packages
    .filter(({ nodes }) => nodes.includes(node))
    .flatMap(({ name, nodes, copy = [] }) =>
      copy.map((job) => ({
        job,
        package: name,
        targets: nodes
          .filter((other) => other !== node)
          .map((other) => ({ node: other, host: (job.net && nodeAddressOnNet(cluster, other, job.net)) ?? other })),
        // The directory's name depends only on the copied path, so that the stored replication state survives renaming
        // the package or reordering its jobs.
        stateFolder: join(resolve(stateDir), 'copy', createHash('sha256').update(job.path).digest('hex').slice(0, 16)),
      })),
    );
}

export const isCopyProblem = ({ result }: Pick<CopyOutcome, 'result'>): boolean =>
  result === 'refused' || result === 'failed' || result === 'drift';

export const errorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));
