/**
 * Paces the health checks of a large cluster, which all become due at once. If hundreds of them started together, they
 * would time out only because they compete for the CPU. The time in the queue does not count toward a check's timeout.
 */

import type { Ms } from '../../src/base/time.js';
import type { HealthCheckResultInput, RunHealthCheckAction } from './agent-port.js';
import { runCheck, runFileChecksTogether } from './check-runner.js';

const SLOTS = 16;
/** A check that takes longer than this is probably waiting for something, and gives up its slot to the next check. */
const SLOT_MS: Ms = 50;
/** File checks that arrive within this time share a process, if there are enough of them. */
const COLLECT_FILES_MS: Ms = 5;
const FILES_TOGETHER_MIN = 8;
/** The number of paths that one process examines. Even the longest paths then fit on a command line. */
const FILES_TOGETHER_MAX = 250;

type OnResult = (action: RunHealthCheckAction, result: HealthCheckResultInput) => void;

export class CheckQueue {
  readonly #onResult: OnResult;
  /** Each entry is one check, or several file checks for one process. */
  readonly #waiting: RunHealthCheckAction[][] = [];
  readonly #files: RunHealthCheckAction[] = [];
  readonly #running = new Set<AbortController>();
  #freeSlots = SLOTS;
  #isClosed = false;

  constructor(onResult: OnResult) {
    this.#onResult = onResult;
  }

  add(action: RunHealthCheckAction): void {
    if (action.check.kind !== 'file') this.#enqueue([action]);
    else if (this.#files.push(action) === 1) setTimeout(() => this.#enqueueFiles(), COLLECT_FILES_MS);
  }

  /** Cancels the running checks, and starts no more. */
  close(): void {
    this.#isClosed = true;
    for (const ending of this.#running) ending.abort();
  }

  #enqueueFiles(): void {
    const size = this.#files.length < FILES_TOGETHER_MIN ? 1 : FILES_TOGETHER_MAX;
    while (this.#files.length > 0) this.#enqueue(this.#files.splice(0, size));
  }

  #enqueue(actions: RunHealthCheckAction[]): void {
    this.#waiting.push(actions);
    this.#startWaiting();
  }

  #startWaiting(): void {
    while (this.#freeSlots > 0 && !this.#isClosed) {
      const actions = this.#waiting.shift();
      if (actions === undefined) return;
      void this.#occupySlot(this.#run(actions));
    }
  }

  async #occupySlot(work: Promise<void>): Promise<void> {
    this.#freeSlots--;
    let timer: NodeJS.Timeout | undefined;
    await Promise.race([work, new Promise((resolve) => (timer = setTimeout(resolve, SLOT_MS).unref()))]);
    clearTimeout(timer);
    this.#freeSlots++;
    this.#startWaiting();
  }

  async #run(actions: RunHealthCheckAction[]): Promise<void> {
    const ending = new AbortController();
    this.#running.add(ending);
    const results =
      actions.length > 1 ? await runFileChecksTogether(actions, ending) : [await runCheck(actions[0]!, ending)];
    this.#running.delete(ending);
    for (const [i, action] of actions.entries()) {
      const result = results[i];
      if (result) this.#onResult(action, result);
      else this.#enqueue([action]);
    }
  }
}
