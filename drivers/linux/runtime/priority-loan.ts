/**
 * Lets the engine give another thread real-time priority for urgent requests. The engine must do that, because on a busy
 * host the thread would wait for a processor before it could raise its own priority. Each thread has its own
 * `PriorityLoan`, and the two share their memory.
 *
 *   engine: begin, and post the request ──▶ borrower: perform the request, and end
 */

import { currentThreadId } from '../native/syscalls.js';
import { trySetWorkerPriority } from './priority.js';

/** The indexes of the shared numbers. The thread's ID is 0 until the borrower has started. */
const THREAD_ID = 0;
const OPEN_REQUESTS = 1;
const IS_SUSPENDED = 2;

export class PriorityLoan {
  readonly memory: Int32Array;

  constructor(memory: Int32Array = new Int32Array(new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT))) {
    this.memory = memory;
  }

  /** Whether an urgent request has not been performed yet. */
  get isOpen(): boolean {
    return Atomics.load(this.memory, OPEN_REQUESTS) > 0;
  }

  /** Makes the calling thread the borrower. */
  borrow(): void {
    Atomics.store(this.memory, THREAD_ID, currentThreadId());
  }

  /** The engine calls this before it posts an urgent request, so that the borrower's `end` always comes later. */
  begin(): void {
    Atomics.add(this.memory, OPEN_REQUESTS, 1);
    if (this.#isSuspended()) return;
    this.#setPriority('real-time');
    // The borrower may have begun long work in the meantime.
    if (this.#isSuspended()) this.#setPriority('normal');
  }

  /** The borrower calls this once for each urgent request, whatever its outcome. */
  end(): void {
    Atomics.sub(this.memory, OPEN_REQUESTS, 1);
    if (!this.isOpen) this.#setPriority('normal');
  }

  /** Runs the borrower's `work` at normal priority, because it may take long enough to starve the host's services. */
  suspendFor<T>(work: () => T): T {
    Atomics.store(this.memory, IS_SUSPENDED, 1);
    if (this.isOpen) this.#setPriority('normal');
    try {
      return work();
    } finally {
      Atomics.store(this.memory, IS_SUSPENDED, 0);
      if (this.isOpen) this.#setPriority('real-time');
    }
  }

  #isSuspended(): boolean {
    return Atomics.load(this.memory, IS_SUSPENDED) === 1;
  }

  #setPriority(priority: 'real-time' | 'normal'): void {
    const threadId = Atomics.load(this.memory, THREAD_ID);
    if (threadId !== 0) trySetWorkerPriority(threadId, priority);
  }
}
