/** Explores many seeds in worker processes, so that the exploration can be canceled and can report its progress. */

import { fileURLToPath } from 'node:url';
import { serveWorkerTasks, runWorkerPool } from '../worker-pool.js';
import { exploreSeed } from './exploration.js';
import { buildFailingSeedReport, type FailingSeedReport } from './finding.js';

export interface ExploreOptions {
  from: number;
  /** The last seed, inclusive. With Infinity, the exploration runs until `deadline`. */
  to: number;
  /** The wall-clock time, in milliseconds since 1970, after which no new seed is started. */
  deadline: number;
  jobs: number;
  /** The wall-clock budget for shrinking the schedule of a violation. With 0, shrinking is skipped. */
  shrinkMs: number;
  /** The strategy to use for all seeds. If it is absent, each seed selects its own. */
  aim?: string;
  onSeed: (found: FailingSeedReport) => void;
  signal?: AbortSignal;
}

/** The task that is sent to a worker process. */
interface SeedTask {
  seed: number;
  shrinkMs: number;
  aim?: string;
}

const JOB = 'baton-explorer-job';

export async function exploreSeeds({
  from,
  to,
  deadline,
  jobs,
  shrinkMs,
  aim,
  onSeed,
  signal,
}: ExploreOptions): Promise<void> {
  let seed = from;
  const next = (): SeedTask | null => {
    if (seed > to || Date.now() > deadline) return null;
    return { seed: seed++, shrinkMs, ...(aim !== undefined && { aim }) };
  };
  await runWorkerPool<SeedTask, FailingSeedReport>({
    script: fileURLToPath(import.meta.url),
    name: JOB,
    jobs: Math.min(jobs, to - from + 1),
    next,
    onAnswer: onSeed,
    ...(signal && { signal }),
  });
}

serveWorkerTasks(JOB, async ({ seed, shrinkMs, aim }: SeedTask): Promise<FailingSeedReport> => {
  return buildFailingSeedReport(await exploreSeed(seed, aim), shrinkMs);
});
