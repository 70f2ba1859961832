/** The companion's part in copies: starts the jobs of the packages that run here when they are due, and keeps the alarm. */
import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isHeard } from '../client/heard.js';
import type { Duty } from '../companion/duty.js';
import { STAY_MS } from '../config/drill-plan.js';
import type { NodeStatus } from '../status.js';
import { launch, socketFolder } from './launch.js';
import { resultsOf, sentenceOf } from './results.js';
import { Schedule } from './schedule.js';
import { isTrouble, messageOf, tasksOf, type Task } from './task.js';
import { tenureIn } from './tenure.js';

const LOOK_EACH_MS = 1000;
/** After its stay a drill has so long to take the package away again. */
const LEAVES_WITHIN_MS = 30_000;

class ScheduledTask {
  readonly #task: Task;
  readonly #schedule: Schedule;
  readonly #visitMs: number;
  #isRunning = false;
  /** Why the last round has left no results. */
  #error: string | null = null;

  constructor(task: Task, visitMs: number) {
    this.#visitMs = visitMs;
    this.#task = task;
    this.#schedule = new Schedule(task.job);
  }

  /** Starts a round if one is due. Returns the troubles that this node has with the job as its holder. */
  attend(status: NodeStatus, runDir: string, signal: AbortSignal): string[] {
    const task = this.#task;
    const { tenure } = tenureIn(status, task.package);
    const situation = tenure && JSON.stringify([tenure, task.targets.map(({ node }) => isHeard(status, node))]);
    if (!this.#isRunning && this.#schedule.isDue(situation, performance.now(), Date.now()))
      void this.#run(runDir, signal);
    if (tenure === null) return [];
    if (this.#error !== null) return [`${task.job.path} of ${task.package}: ${this.#error}`];
    return resultsOf(task)
      .filter((it) => it.tenure === tenure && isTrouble(it) && task.targets.some(({ node }) => node === it.to))
      .map((it) => sentenceOf(task, it));
  }

  async #run(runDir: string, signal: AbortSignal): Promise<void> {
    let isOwed = true;
    this.#isRunning = true;
    try {
      const task = this.#task;
      const results = await launch({ task, does: task.job.does, visitMs: this.#visitMs, runDir }, signal);
      isOwed = results.some(({ result }) => result === 'failed' || result === 'waits');
      this.#error = null;
    } catch (error) {
      this.#error = messageOf(error);
    }
    this.#schedule.ran(performance.now(), isOwed);
    this.#isRunning = false;
  }
}

export const duty: Duty = async ({ cluster, node, runDir, stateDir, control, alarm, signal }) => {
  // A companion that was killed has left its sockets.
  rmSync(socketFolder(runDir), { recursive: true, force: true });
  // A package also goes along in the drill of one that it depends on.
  const stayMs = Math.max(STAY_MS, ...cluster.packages.map(({ drill }) => drill?.stayMs ?? 0));
  const tasks = tasksOf(cluster, node, stateDir)
    .filter(({ targets }) => targets.length > 0)
    .map((task) => new ScheduledTask(task, stayMs + LEAVES_WITHIN_MS));
  let told: string | null | undefined;
  while (!signal.aborted) {
    const { status } = await control.status();
    const [first = null, ...more] = tasks.flatMap((task) => task.attend(status, resolve(runDir), signal));
    const text = more.length > 0 ? `${first} (${more.length} more: baton copy status)` : first;
    if (text !== told) alarm(text);
    told = text;
    await sleep(LOOK_EACH_MS, undefined, { signal }).catch(() => undefined);
  }
};
