/** Simulates many audit cases, either one after another in this process or in parallel worker processes. */

import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { runWorkerPool } from '../worker-pool.js';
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

export const AUDIT_JOB = 'baton-audit-job';
export const WORKER_SCRIPT = fileURLToPath(new URL('worker.js', import.meta.url));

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
    await runWorkerPool<WorkerTask, Answer>({
      script: WORKER_SCRIPT,
      name: AUDIT_JOB,
      jobs: Math.min(jobs, orders.length),
      next,
      onAnswer: recordResult,
      ...(signal && { signal }),
    });
  } else {
    for (let order = next(); order !== null && !signal?.aborted; order = next()) {
      recordResult(await runAuditTask(order));
      // Yield to the event loop, because the simulator never waits and the process would otherwise not notice Ctrl+C.
      await setImmediate();
    }
  }
  signal?.throwIfAborted();
  return caseResults;
}

export async function runAuditTask({ place, situation, order }: WorkerTask): Promise<Answer> {
  return { place, caseResult: await runAuditCase(situation, order) };
}
