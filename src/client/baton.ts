/**
 * Provides the client for programs that outlive a single batond process. `Control` is one connection, and `Baton` opens
 * such connections as needed.
 */

import { setMaxListeners } from 'node:events';
import type { DaemonStatus, JournalLine } from '../core/reporting/daemon-status.js';
import type { OperatorAnswer, OperatorRequest, ReportedState } from '../core/request.js';
import type { StatusDocument } from '../render/status-document.js';
import { MoveAwareCalls, type Calls, type CallsOptions } from './calls.js';
import { closeOnAbort, connectWithin, pauseBeforeReconnect } from './connection.js';
import { NoDaemon, Refused, Unresponsive, type Control } from './control.js';
import { MoveWatch, type MoveListener } from './move-watch.js';

export interface BatonOptions {
  /**
   * The directory of batond's control socket. It defaults to the environment variable `BATON_RUN_DIR`, or else
   * `/run/baton`.
   */
  runDir?: string;
  /**
   * How long a request waits for batond to become available, in milliseconds. The default of 15000 matches the grace
   * period that a cluster allows for a restart.
   */
  waitMs?: number;
}

export class Baton {
  readonly runDir: string;
  readonly #waitMs: number;
  readonly #closing = new AbortController();

  constructor({ runDir = process.env['BATON_RUN_DIR'] || '/run/baton', waitMs = 15_000 }: BatonOptions = {}) {
    this.runDir = runDir;
    this.#waitMs = waitMs;
    setMaxListeners(0, this.#closing.signal);
  }

  /** Returns the daemon's status. Like all methods below, it throws `NoDaemon` if no batond answers within `waitMs`. */
  status(): Promise<DaemonStatus> {
    return this.#requestWithRetry((control) => control.status());
  }

  /** Returns the document of `baton status --json`, which says whether clients are served, and what is wrong. */
  async statusDocument(): Promise<StatusDocument> {
    // The diagnosis is many times larger than the client, so only a program that asks for it loads it.
    const { buildStatusDocument } = await import('../render/status-document.js');
    return buildStatusDocument(await this.status(), Date.now());
  }

  /**
   * Sends an operator command. It is never sent twice, so if `NoDaemon` is thrown after sending, it is unknown whether
   * the command was executed.
   */
  ask(request: OperatorRequest): Promise<OperatorAnswer> {
    return this.#requestOnce((control) => control.ask(request));
  }

  /**
   * Reports the health of a program that must report regularly (`reportsWithin` in the configuration). Throws `Refused`
   * if the package has no such program running on this node.
   */
  async report(name: string, state: ReportedState, more: { program?: string; text?: string } = {}): Promise<void> {
    const send = (control: Control) => control.ask({ ask: 'agent-report', package: name, state, ...more });
    // Never resend a `failed` report, because a duplicate could be attributed to the program that replaced the failed
    // one.
    const answer = await (state === 'failed' ? this.#requestOnce(send) : this.#requestWithRetry(send));
    if (!answer.ok) throw new Refused(answer.text, answer.code);
  }

  /**
   * Yields the `last` entries of this node's event log and then each new entry exactly once, across daemon restarts.
   * The iteration ends when `close` is called.
   */
  async *events({ last = 0 }: { last?: number } = {}): AsyncIterable<JournalLine> {
    const { signal } = this.#closing;
    try {
      // Fetch one more event log entry than requested, so that there is always an entry after which to resume following
      // the log.
      const past = await this.#requestWithRetry((control) => lastLines(control, last + 1));
      // Keep a copy, because the caller may modify the entries that it receives.
      let after = structuredClone(past.at(-1));
      yield* past.slice(Math.max(0, past.length - last));
      for (;;) {
        const control = await connectWithin(this.runDir, Infinity, signal);
        const close = closeOnAbort(signal, control);
        try {
          for await (const line of control.events({ follow: true, ...(after && { after }) })) {
            after = structuredClone(line);
            yield line;
          }
        } catch (error) {
          if (!(error instanceof NoDaemon)) throw error;
        } finally {
          close();
        }
        await pauseBeforeReconnect(signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /**
   * Notifies the listener when the package leaves its node and when it runs again. Throws `Refused` if there is no such
   * package.
   */
  async whenMoved(name: string, listener: MoveListener): Promise<{ stop(): void }> {
    assertValidTimeout('lookEveryMs', listener.lookEveryMs);
    return this.#retryAcrossRestarts(async (waitMs) => {
      const watch = new MoveWatch(name, listener);
      await watch.start(this.runDir, waitMs, this.#closing.signal);
      return watch;
    });
  }

  /**
   * Returns a wrapper for requests to the package's service. A planned move waits for running calls to finish, new
   * calls are held during any move, and failed calls are retried.
   */
  async callsTo(name: string, options: CallsOptions = {}): Promise<Calls> {
    assertValidTimeout('withinMs', options.withinMs);
    const calls = new MoveAwareCalls(options);
    const watch = await this.whenMoved(name, {
      ...options,
      before: (leaving) => calls.before(leaving),
      after: (moved) => calls.after(moved),
    });
    const stop = (): void => {
      this.#closing.signal.removeEventListener('abort', stop);
      watch.stop();
      calls.release();
    };
    this.#closing.signal.addEventListener('abort', stop);
    return { repeatable: (call) => calls.run(call, true), once: (call) => calls.run(call, false), stop };
  }

  /** Stops all activity of this client, so that the process can exit. */
  close(): void {
    this.#closing.abort();
  }

  async #requestOnce<T>(use: (control: Control) => Promise<T>, waitMs = this.#waitMs): Promise<T> {
    const control = await connectWithin(this.runDir, waitMs, this.#closing.signal);
    const close = closeOnAbort(this.#closing.signal, control);
    return use(control).finally(close);
  }

  #requestWithRetry<T>(use: (control: Control) => Promise<T>): Promise<T> {
    return this.#retryAcrossRestarts((waitMs) => this.#requestOnce(use, waitMs));
  }

  /**
   * Retries with the next batond if the current one exits before it answers. `attempt` receives the remaining waiting
   * time.
   */
  async #retryAcrossRestarts<T>(attempt: (waitMs: number) => Promise<T>): Promise<T> {
    const until = performance.now() + this.#waitMs;
    for (;;) {
      try {
        return await attempt(until - performance.now());
      } catch (error) {
        if (!(error instanceof NoDaemon) || error instanceof Unresponsive || performance.now() >= until) throw error;
      }
      await pauseBeforeReconnect(this.#closing.signal);
    }
  }
}

async function lastLines(control: Control, last: number): Promise<JournalLine[]> {
  const lines = await control.journal(last);
  // If batond exits while it sends the event log, the truncated list looks complete. A reply to this extra request
  // proves that it sent the whole list.
  await control.status();
  return lines;
}

/**
 * Throws a RangeError for a timeout outside the range of Node's timers, which would silently treat it as one
 * millisecond.
 */
function assertValidTimeout(name: string, ms: number | undefined): void {
  if (ms !== undefined && !(ms >= 1 && ms < 2 ** 31)) {
    throw Object.assign(new RangeError(`${name} must be between 1 and ${2 ** 31 - 1} milliseconds, but is ${ms}`), {
      code: 'invalid-request',
    });
  }
}
