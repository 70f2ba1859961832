/** Simulates many audit cases, either one after another in this process or in parallel worker processes. */

import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { serveWorkerTasks, runWorkerPool } from '../worker-pool.js';
import { runAuditCase, type AuditCaseResult, type AuditCase } from './audit-case.js';
import type { WhatIfSituation } from './situation.js';

export interface AuditRunOptions {
  jobs: number;
  onTrial?: (caseResult: AuditCaseResult) => void;
  signal?: AbortSignal;
}

interface WorkerTask {
  place: number;
  situation: WhatIfSituation;
  order: AuditCase;
}

interface Answer {
  place: number;
  caseResult: AuditCaseResult;
}

const JOB = 'baton-audit-job';

/** Simulates all cases and returns their results in the same order. */
export async function runAuditCases(
  situation: WhatIfSituation,
  orders: readonly AuditCase[],
  options: AuditRunOptions,
): Promise<AuditCaseResult[]> {
  const { jobs, onTrial, signal } = options;
  const caseResults: AuditCaseResult[] = [];
  const recordResult = ({ place, caseResult }: Answer): void => {
    caseResults[place] = caseResult;
    onTrial?.(caseResult);
  };
  let place = 0;
  const next = (): WorkerTask | null => {
    const order = orders[place];
    return order === undefined ? null : { place: place++, situation, order };
  };
  if (jobs > 1) {
    const script = fileURLToPath(import.meta.url);
    await runWorkerPool<WorkerTask, Answer>({
      script,
      name: JOB,
      jobs: Math.min(jobs, orders.length),
      next,
      onAnswer: recordResult,
      ...(signal && { signal }),
    });
  } else {
    for (let order = next(); order !== null && !signal?.aborted; order = next()) {
      recordResult(await runTask(order));
      // Yield to the event loop, because the simulator never waits and the process would otherwise not notice Ctrl+C.
      await setImmediate();
    }
  }
  signal?.throwIfAborted();
  return caseResults;
}

async function runTask({ place, situation, order }: WorkerTask): Promise<Answer> {
  return { place, caseResult: await runAuditCase(situation, order) };
}

serveWorkerTasks(JOB, runTask);
