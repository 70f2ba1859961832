/** A copy job as one node has it, and what can come of it. */
import { createHash } from 'node:crypto';
import { join, resolve } from 'node:path';
import type { Cluster } from '../config/cluster.js';
import type { CopyJob } from '../config/copy-job.js';
import { addressOn } from '../config/copy-rules.js';

export interface Target {
  node: string;
  /** What ssh is given. */
  host: string;
}

export interface Task {
  job: CopyJob;
  package: string;
  /** The other nodes of the package. */
  targets: Target[];
  /** Of the job's mark, locks and results: the same on all nodes. */
  stateFolder: string;
}

/** How the other node differs. `extra`: only it has the file. */
export interface Change {
  kind: 'new' | 'changed' | 'attributes' | 'extra';
  /** Below the job's folder; that of a folder ends with a slash. */
  name: string;
}

export interface Outcome {
  /** The node that was to get the files. */
  to: string;
  /** `drift`: they were only compared, and differ. `waits`: the node is away or busy, or the precondition says no. */
  result: 'done' | 'same' | 'drift' | 'waits' | 'refused' | 'failed';
  /** A sentence about that node, without its name: `got 2 new`. */
  text: string;
  /** Of what was done, or else of what a copy would do. Absent: it did not get so far. */
  changes?: Change[];
}

export function tasksOf(cluster: Cluster, node: string, stateDir: string): Task[] {
  return cluster.packages
    .filter(({ nodes }) => nodes.includes(node))
    .flatMap(({ name, nodes, copy = [] }) =>
      copy.map((job) => ({
        job,
        package: name,
        targets: nodes
          .filter((other) => other !== node)
          .map((other) => ({ node: other, host: (job.net && addressOn(cluster, other, job.net)) ?? other })),
        // By the path alone, so that the mark outlives a new name of the package and a new order of its jobs.
        stateFolder: join(resolve(stateDir), 'copy', createHash('sha256').update(job.path).digest('hex').slice(0, 16)),
      })),
    );
}

export const isTrouble = ({ result }: Pick<Outcome, 'result'>): boolean =>
  result === 'refused' || result === 'failed' || result === 'drift';

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
