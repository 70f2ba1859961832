/**
 * Paces the health checks of a large cluster, which all become due at once. If hundreds of them started together, they
 * would time out only because they compete for the CPU. The time in the queue does not count toward a check's timeout.
 */
import type { Ms } from '../../src/core/input.js';
import type { HealthCheckResultInput, RunHealthCheckAction } from './agent-port.js';
import { runCheck, runFileChecksTogether } from './check-runner.js';

const SLOTS = 16;
/** A check that takes longer than this is probably waiting for something, and gives up its slot to the next check. */
const SLOT_MS: Ms = 50;
/** The number of paths that one process examines. Even the longest paths then fit on a command line. */
const FILES_TOGETHER_MAX = 250;

type OnResult = (action: RunHealthCheckAction, result: HealthCheckResultInput) => void;

export class CheckQueue {
  readonly #onResult: OnResult;
  readonly #waiting: RunHealthCheckAction[] = [];
  readonly #waitingFiles: RunHealthCheckAction[] = [];
  readonly #running = new Set<AbortController>();
  #freeSlots = SLOTS;
  #isClosed = false;

  constructor(onResult: OnResult) {
    this.#onResult = onResult;
  }

  add(action: RunHealthCheckAction): void {
    (action.check.kind === 'file' ? this.#waitingFiles : this.#waiting).push(action);
    this.#startWaiting();
  }

  /** Cancels the running checks, and starts no more. */
  close(): void {
    this.#isClosed = true;
    for (const ending of this.#running) ending.abort();
  }

  #startWaiting(): void {
    while (this.#freeSlots > 0 && !this.#isClosed) {
      const files = this.#waitingFiles.splice(0, FILES_TOGETHER_MAX);
      const actions = files.length > 0 ? files : this.#waiting.splice(0, 1);
      if (actions.length === 0) return;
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
      else this.#waiting.push(action);
    }
    this.#startWaiting();
  }
}
