/**
 * The companion service for file replication. It starts the copy jobs of the packages that run on this node when they
 * are due, and maintains the alarm.
 */

import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DRILL_STAY_DEFAULT_MS } from '../../base/model/drill-plan.js';
import type { NodeStatus } from '../../core/status.js';
import { isNodeOnline } from '../../render/alarm/heard.js';
import type { CompanionService } from '../service.js';
import { runCopyWorker, copySocketDirectory } from './launch.js';
import { localTenure } from './ownership.js';
import { readCopyResults, copyOutcomeSentence } from './results.js';
import { CopySchedule } from './schedule.js';
import { isCopyProblem, errorMessage, copyTasksForNode, labelOf, type CopyTask } from './task.js';

const POLL_INTERVAL_MS = 1000;
/** The time that a drill (a test failover) is allowed for moving the package back after its stay on the standby node. */
const DRILL_RETURN_GRACE_MS = 30_000;

class ScheduledTask {
  readonly #task: CopyTask;
  readonly #schedule: CopySchedule;
  readonly #visitMs: number;
  #isRunning = false;
  /** The error that kept the last run from producing results, or null. */
  #error: string | null = null;

  constructor(task: CopyTask, visitMs: number) {
    this.#visitMs = visitMs;
    this.#task = task;
    this.#schedule = new CopySchedule(task.job);
  }

  /** Starts a run if one is due. Returns the job's current problems if this node is the package's active node. */
  poll(status: NodeStatus, runDir: string, signal: AbortSignal): string[] {
    const task = this.#task;
    const { tenure } = localTenure(status, task.package);
    const situation = tenure && JSON.stringify([tenure, task.targets.map(({ node }) => isNodeOnline(status, node))]);
    if (!this.#isRunning && this.#schedule.isDue(situation, performance.now(), Date.now())) {
      void this.#run(runDir, signal);
    }
    if (tenure === null) return [];
    if (this.#error !== null) return [`copy of ${labelOf(task)} (package ${task.package}) failed: ${this.#error}`];
    return readCopyResults(task)
      .filter((it) => it.tenure === tenure && isCopyProblem(it) && task.targets.some(({ node }) => node === it.to))
      .map((it) => copyOutcomeSentence(task, it));
  }

  async #run(runDir: string, signal: AbortSignal): Promise<void> {
    let needsRetry = true;
    this.#isRunning = true;
    try {
      const task = this.#task;
      const results = await runCopyWorker({ task, does: task.job.does, visitMs: this.#visitMs, runDir }, signal);
      needsRetry = results.some(({ result }) => result === 'failed' || result === 'waits');
      this.#error = null;
    } catch (error) {
      this.#error = errorMessage(error);
    }
    this.#schedule.recordRun(performance.now(), needsRetry);
    this.#isRunning = false;
  }
}

export const runCompanionService: CompanionService = async ({
  cluster,
  node,
  runDir,
  stateDir,
  control,
  alarm,
  signal,
}) => {
  // Remove any sockets that a killed companion process has left behind.
  rmSync(copySocketDirectory(runDir), { recursive: true, force: true });
  // Use the longest time that any package's drill (test failover) stays on the standby, because a package also moves in
  // the drill of a package that it depends on.
  const stayMs = Math.max(DRILL_STAY_DEFAULT_MS, ...cluster.packages.map(({ drill }) => drill?.stayMs ?? 0));
  const tasks = copyTasksForNode(cluster, node, stateDir)
    .filter(({ targets }) => targets.length > 0)
    .map((task) => new ScheduledTask(task, stayMs + DRILL_RETURN_GRACE_MS));
  let lastAlarmText: string | null | undefined;
  while (!signal.aborted) {
    const { status } = await control.status();
    const [first = null, ...more] = tasks.flatMap((task) => task.poll(status, resolve(runDir), signal));
    const text = more.length > 0 ? `${first} (and ${more.length} more; to list all, run: baton copy status)` : first;
    if (text !== lastAlarmText) alarm(text);
    lastAlarmText = text;
    await sleep(POLL_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
  }
};
