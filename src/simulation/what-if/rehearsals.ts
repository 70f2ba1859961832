/** Simulates the same faults with several seeds, in parallel worker processes if the cluster is large. */

import { availableParallelism } from 'node:os';
import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { floatingAddressIds } from '../../core/takeover/floating/floating-address.js';
import { runWorkerPool } from '../worker-pool.js';
import { WORKER_SCRIPT } from './jobs.js';
import { simulateFaults, type SimulationResult } from './simulation-run.js';
import type { WhatIfSituation } from './situation.js';
import type { TimedFault } from './user-faults.js';

export interface RehearsalOptions {
  rehearsals: number;
  /** Called frequently with the number of the first unfinished run and its simulated time so far. */
  onProgress?: (run: number, simulatedMs: Ms) => void;
  signal?: AbortSignal;
}

interface Rehearsal {
  situation: WhatIfSituation;
  faults: readonly TimedFault[];
  /** The seed is also the number of the run, from 1. */
  seed: number;
}

interface RehearsalAnswer {
  seed: number;
  result: SimulationResult;
}

interface RehearsalProgress {
  seed: number;
  simulatedMs: Ms;
}

export const REHEARSAL_JOB = 'baton-what-if-job';
/** Below this product of nodes and virtual IPs, a run is shorter than the start of a worker. */
const PARALLEL_FROM_SIZE = 200;
/** A worker needs up to this much memory for a cluster of the largest supported size. */
const WORKER_BYTES = 600 * 2 ** 20;
const PROGRESS_EVERY_MS: Ms = 250;

/** Returns the results in the order of their seeds. */
export async function rehearseFaults(
  situation: WhatIfSituation,
  faults: readonly TimedFault[],
  { rehearsals, onProgress, signal }: RehearsalOptions,
): Promise<SimulationResult[]> {
  const waiting = Array.from({ length: rehearsals }, (_, i): Rehearsal => ({ situation, faults, seed: i + 1 }));
  const results = Array.from<SimulationResult | undefined>({ length: rehearsals });
  const recordAnswer = ({ seed, result }: RehearsalAnswer): void => void (results[seed - 1] = result);
  const showProgress = ({ seed, simulatedMs }: RehearsalProgress): void => {
    if (seed - 1 === results.indexOf(undefined)) onProgress?.(seed, simulatedMs);
  };
  const jobs = countWorkers(situation.cluster, rehearsals);
  if (jobs > 1) {
    await runWorkerPool<Rehearsal, RehearsalAnswer, RehearsalProgress>({
      script: WORKER_SCRIPT,
      name: REHEARSAL_JOB,
      jobs,
      next: () => waiting.shift() ?? null,
      onAnswer: recordAnswer,
      onProgress: showProgress,
      ...(signal && { signal }),
    });
  } else {
    for (const rehearsal of waiting) {
      if (!signal?.aborted) recordAnswer(await runRehearsal(rehearsal, showProgress, signal));
    }
  }
  signal?.throwIfAborted();
  return results as SimulationResult[];
}

function countWorkers(cluster: Cluster, rehearsals: number): number {
  const cpus = availableParallelism();
  if (cpus === 1 || cluster.nodes.length * floatingAddressIds(cluster).length < PARALLEL_FROM_SIZE) return 1;
  // One more worker than CPUs is faster than a last run beside idle CPUs. Half of the memory is left to the services.
  return Math.min(rehearsals, cpus + 1, Math.floor(process.availableMemory() / 2 / WORKER_BYTES));
}

export async function runRehearsal(
  { situation, faults, seed }: Rehearsal,
  reportProgress: (progress: RehearsalProgress) => void,
  signal?: AbortSignal,
): Promise<RehearsalAnswer> {
  let reportedMs = -Infinity;
  const onProgress = (simulatedMs: Ms): void => {
    if (Math.abs(simulatedMs - reportedMs) < PROGRESS_EVERY_MS) return;
    reportedMs = simulatedMs;
    reportProgress({ seed, simulatedMs });
  };
  return { seed, result: await simulateFaults(situation, faults, { seed, onProgress, ...(signal && { signal }) }) };
}
