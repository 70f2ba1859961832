/** An application's calls to a floating address: held back while its package moves, and repeated where that does no harm. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { MoveListener } from './move-watch.js';
import type { Leaving, Moved } from './whereabouts.js';

/** One request to the server. The signal aborts when its answer is no longer waited for. */
export type Call<T> = (signal: AbortSignal) => Promise<T>;

/** If the move waits, `before` is called when no call is under way any more. `after` is called before the held calls go on. */
export interface CallsOptions extends MoveListener {
  /** How long a call may take, with all waiting and repeating. Default 30000. */
  withinMs?: number;
  /** Is this an error of the connection? For libraries whose errors do not carry Node's `code`. */
  isBroken?(error: unknown): boolean;
}

export interface Calls {
  /** For what may be done twice. It is repeated when its connection breaks, or when the package has moved under it. */
  repeatable<T>(call: Call<T>): Promise<T>;
  /** For what must not be done twice. It is repeated only if no connection came about, so that nothing was sent. */
  once<T>(call: Call<T>): Promise<T>;
  /** Moves are no longer followed, and calls no longer held. */
  stop(): void;
}

export class CallTimedOut extends Error {
  override readonly name = 'CallTimedOut';
}

const REPEAT_AFTER_MS = 25;
const REPEAT_AFTER_MAX_MS = 500;
const BROKEN = /^(?:ECONNRESET|ECONNABORTED|EPIPE|ETIMEDOUT|E(?:HOST|NET)UNREACH|UND_ERR_SOCKET)$/;

/** Its `before` and `after` are those of a listener to the package's moves. */
export class HeldCalls {
  readonly #options: CallsOptions;
  readonly #underWay = new Map<AbortController, { mayRepeat: boolean; ended: Promise<unknown> }>();
  /** Null: calls go through. */
  #hold: { over: Promise<void>; release: () => void } | null = null;

  constructor(options: CallsOptions) {
    this.#options = options;
  }

  async before(leaving: Leaving): Promise<void> {
    const hold = { over: Promise.resolve(), release: (): void => {} };
    hold.over = new Promise((resolve) => (hold.release = resolve));
    this.#hold = hold;
    if (leaving.order !== null) await Promise.allSettled([...this.#underWay.values()].map(({ ended }) => ended));
    if (this.#hold === hold) await this.#options.before?.(leaving);
  }

  async after(moved: Moved): Promise<void> {
    const hold = this.#hold;
    // A node that has died resets no connection. A call that may not be repeated is let be: it may have reached the new node.
    if (moved.to !== null && moved.to !== moved.from)
      for (const [attempt, { mayRepeat }] of this.#underWay) if (mayRepeat) attempt.abort();
    try {
      await this.#options.after?.(moved);
    } finally {
      // The next move may have begun meanwhile, with a hold of its own.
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
    const giveUp = (): void => deadline.abort(new CallTimedOut(`no answer within ${withinMs} ms`, { cause }));
    const timer = setTimeout(giveUp, withinMs);
    try {
      for (let pauseMs = REPEAT_AFTER_MS; ; pauseMs = Math.min(2 * pauseMs, REPEAT_AFTER_MAX_MS)) {
        while (this.#hold !== null) await unlessAborted(this.#hold.over, deadline.signal);
        const attempt = new AbortController();
        deadline.signal.addEventListener('abort', () => attempt.abort(), { signal: attempt.signal });
        const ended = unlessAborted((async () => call(attempt.signal))(), attempt.signal);
        this.#underWay.set(attempt, { mayRepeat, ended });
        try {
          return await ended;
        } catch (error) {
          deadline.signal.throwIfAborted();
          if (attempt.signal.aborted) continue;
          if (!wasNeverSent(error) && !(mayRepeat && this.#isBroken(error))) throw error;
          cause = error;
          attempt.abort();
        } finally {
          this.#underWay.delete(attempt);
        }
        await unlessAborted(sleep(pauseMs), deadline.signal);
      }
    } finally {
      clearTimeout(timer);
    }
  }

  #isBroken(error: unknown): boolean {
    return causesOf(error).some(({ code = '' }) => BROKEN.test(code)) || this.#options.isBroken?.(error) === true;
  }
}

function wasNeverSent(error: unknown): boolean {
  return causesOf(error).some(
    ({ code, syscall }) => syscall === 'connect' || code === 'ECONNREFUSED' || code === 'UND_ERR_CONNECT_TIMEOUT',
  );
}

/** The error, and those that caused it: `fetch` wraps the socket's. */
function causesOf(error: unknown): NodeJS.ErrnoException[] {
  const chain = new Set<Error>();
  for (let it = error; it instanceof Error && !chain.has(it); it = it.cause) chain.add(it);
  return [...chain];
}

/** Does not depend on the call heeding its signal. */
function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    void promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
