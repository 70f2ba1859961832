/**
 * Wraps an application's calls to a virtual IP. Calls are held while the package moves, and are retried where
 * that is safe.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { nextBackOffMs } from '../base/back-off.js';
import type { MoveListener } from './move-watch.js';
import type { Leaving, Moved } from './whereabouts.js';

/** One request to the server. The signal is aborted when the result is no longer needed. */
export type Call<T> = (signal: AbortSignal) => Promise<T>;

/**
 * The options for `callsTo`. If a planned move waits for clients to get ready, `before` is called once no call is in
 * flight. `after` is called before the calls that were held during the move resume.
 */
export interface CallsOptions extends MoveListener {
  /** The total time that a call may take, including waiting and retries, in milliseconds. The default is 30000. */
  withinMs?: number;
  /** Returns whether an error is a connection error. Provide it for libraries whose errors lack Node's `code` property. */
  isBroken?(error: unknown): boolean;
}

export interface Calls {
  /** Runs an idempotent call. It is retried if its connection breaks or the package moves while it is in flight. */
  repeatable<T>(call: Call<T>): Promise<T>;
  /**
   * Runs a call that must not be executed twice. It is retried only if no connection was established, so that nothing
   * was sent.
   */
  once<T>(call: Call<T>): Promise<T>;
  /** Stops following moves and holding calls. */
  stop(): void;
}

export class CallTimedOut extends Error {
  override readonly name = 'CallTimedOut';
  readonly code = 'timeout';
}

const RETRY_DELAY_MS = 25;
const RETRY_DELAY_MAX_MS = 500;
const CONNECTION_ERROR_CODES = /^(?:ECONNRESET|ECONNABORTED|EPIPE|ETIMEDOUT|E(?:HOST|NET)UNREACH|UND_ERR_SOCKET)$/;

/** Holds and retries calls while a package moves. Its `before` and `after` methods serve as the move listener. */
export class MoveAwareCalls {
  readonly #options: CallsOptions;
  readonly #inFlight = new Map<AbortController, { mayRepeat: boolean; ended: Promise<unknown> }>();
  /** The barrier at which new calls wait while the package moves. It is null while calls pass through. */
  #hold: { over: Promise<void>; release: () => void } | null = null;

  constructor(options: CallsOptions) {
    this.#options = options;
  }

  async before(leaving: Leaving): Promise<void> {
    const { promise: over, resolve: release } = Promise.withResolvers<void>();
    const hold = { over, release };
    this.#hold = hold;
    if (leaving.order !== null) await Promise.allSettled([...this.#inFlight.values()].map(({ ended }) => ended));
    if (this.#hold === hold) await this.#options.before?.(leaving);
  }

  async after(moved: Moved): Promise<void> {
    const hold = this.#hold;
    // If the package moved to another node, abort the idempotent calls so that they are retried, because a dead node
    // does not reset its connections. Other calls are left alone, since they may have reached the new node.
    if (moved.to !== null && moved.to !== moved.from) {
      for (const [attempt, { mayRepeat }] of this.#inFlight) if (mayRepeat) attempt.abort();
    }
    try {
      await this.#options.after?.(moved);
    } finally {
      // Clear the barrier that blocks calls only if it is still this move's, because the next move may already have
      // installed its own.
      if (this.#hold === hold) this.#hold = null;
      hold?.release();
    }
  }

  release(): void {
    this.#hold?.release();
    this.#hold = null;
  }

  async run<T>(call: Call<T>, mayRepeat: boolean): Promise<T> {
    const { withinMs = 30_000 } = this.#options;
    const deadline = new AbortController();
    let cause: unknown;
    const giveUp = (): void =>
      deadline.abort(new CallTimedOut(`the call did not complete within ${withinMs} ms`, { cause }));
    const timer = setTimeout(giveUp, withinMs);
    try {
      for (let pauseMs = RETRY_DELAY_MS; ; pauseMs = nextBackOffMs(pauseMs, RETRY_DELAY_MS, RETRY_DELAY_MAX_MS)) {
        while (this.#hold !== null) await unlessAborted(this.#hold.over, deadline.signal);
        const attempt = new AbortController();
        deadline.signal.addEventListener('abort', () => attempt.abort(), { signal: attempt.signal });
        const ended = unlessAborted((async () => call(attempt.signal))(), attempt.signal);
        this.#inFlight.set(attempt, { mayRepeat, ended });
        try {
          return await ended;
        } catch (error) {
          deadline.signal.throwIfAborted();
          if (attempt.signal.aborted) continue;
          if (!wasNeverSent(error) && !(mayRepeat && this.#isBroken(error))) throw error;
          cause = error;
          attempt.abort();
        } finally {
          this.#inFlight.delete(attempt);
        }
        await unlessAborted(sleep(pauseMs), deadline.signal);
      }
    } finally {
      clearTimeout(timer);
    }
  }

  #isBroken(error: unknown): boolean {
    return (
      errorChain(error).some(({ code = '' }) => CONNECTION_ERROR_CODES.test(code)) ||
      this.#options.isBroken?.(error) === true
    );
  }
}

function wasNeverSent(error: unknown): boolean {
  return errorChain(error).some(
    ({ code, syscall }) => syscall === 'connect' || code === 'ECONNREFUSED' || code === 'UND_ERR_CONNECT_TIMEOUT',
  );
}

/** Returns the error and its chain of causes, because `fetch` wraps the socket's error. */
function errorChain(error: unknown): NodeJS.ErrnoException[] {
  const chain = new Set<Error>();
  for (let it = error; it instanceof Error && !chain.has(it); it = it.cause) chain.add(it);
  return [...chain];
}

/** Rejects as soon as the signal is aborted, even if the call ignores the signal. */
function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    void promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
