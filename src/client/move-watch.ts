/**
 * The callbacks and options for `whenMoved`, which follows one package across restarts of batond. The daemon pushes
 * warnings of planned moves. Everything else is read from the status, because a move appears only in the event logs of
 * its source, its target and the coordinator.
 */

import { backOffDelayMs } from '../base/back-off.js';
import { isEventUsedFor } from '../core/event-catalog.js';
import { closeOnAbort, connectWithin, pauseBeforeReconnect } from './connection.js';
import { NoDaemon, Refused, type Control } from './control.js';
import { MoveTracker, type Leaving, type Moved } from './whereabouts.js';

export interface MoveListener {
  /**
   * Called when the package leaves its node. For a planned move that waits for clients (`leaving.order` is set), the
   * move waits for the returned promise.
   */
  before?(leaving: Leaving): unknown;
  /** Called when the package runs again. It is called once for each `before`, even if that call has not finished. */
  after?(moved: Moved): unknown;
  /**
   * Receives errors thrown by `before` and `after`, and refusals from a restarted batond. By default they are emitted
   * as process warnings.
   */
  onError?(error: unknown): void;
  /** How long a planned move waits for `before`, in milliseconds. The default is 1000 and the maximum is 30000. */
  readyWithinMs?: number;
  /** The interval at which the status is polled while nothing happens, in milliseconds. The default is 250. */
  lookEveryMs?: number;
}

/** The delay before the status is polled after any sign of a move. It doubles with each further poll. */
const FIRST_POLL_MS = 2;

export class MoveWatch {
  readonly #name: string;
  readonly #listener: MoveListener;
  readonly #tracker: MoveTracker;
  readonly #ending = new AbortController();
  /** A promise that settles when the latest `before` callback has finished. */
  #prepared: Promise<void> = Promise.resolve();
  #polls = 0;
  #wake = (): void => {};

  constructor(name: string, listener: MoveListener) {
    this.#name = name;
    this.#listener = listener;
    this.#tracker = new MoveTracker(name, {
      before: (leaving) => {
        this.#prepared = this.#call(() => listener.before?.(leaving));
        this.#pollSoon();
      },
      after: (moved) => void this.#call(() => listener.after?.(moved)),
    });
  }

  /**
   * Starts watching the package's moves, and resolves once batond has registered this client. Until then it may throw
   * `NoDaemon` or `Refused`; later errors lead to a reconnect. Aborting `signal` also stops the watch.
   */
  async start(runDir: string, waitMs: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    signal.addEventListener('abort', () => this.stop(), { signal: this.#ending.signal });
    try {
      const control = await connectWithin(runDir, waitMs, this.#ending.signal);
      await new Promise<void>((resolve, reject) => void this.#stayConnected(runDir, control, resolve).catch(reject));
    } catch (error) {
      this.stop();
      throw error;
    }
  }

  /** Stops watching. No callback is called after this, and planned moves no longer wait for this client. */
  stop(): void {
    this.#ending.abort();
  }

  /**
   * Watches the package's moves, and reconnects whenever the connection ends. It throws only if the first connection
   * fails before batond has registered this client.
   */
  async #stayConnected(runDir: string, first: Control, onListening: () => void): Promise<void> {
    const { signal } = this.#ending;
    let hasListened = false;
    let refusal = '';
    let control: Control | null = first;
    while (control !== null) {
      const error = await this.#follow(control, () => {
        hasListened = true;
        onListening();
      });
      if (!hasListened) throw error;
      if (error instanceof Refused && error.message !== refusal) this.#reportError(error);
      refusal = error instanceof Refused ? error.message : '';
      this.#tracker.reset();
      await pauseBeforeReconnect(signal);
      control = await connectWithin(runDir, Infinity, signal).catch(() => null);
    }
  }

  /** Follows the package for as long as this connection lasts, and returns the error that ended it. */
  async #follow(control: Control, onListening: () => void): Promise<unknown> {
    const close = closeOnAbort(this.#ending.signal, control);
    try {
      const { status } = await control.status();
      const names = status.packages.map(({ name }) => name);
      if (!names.includes(this.#name)) {
        throw new Refused(
          `there is no package ${this.#name}; the configured packages are: ${names.join(', ') || 'none'}`,
          'unknown-name',
        );
      }
      this.#tracker.handleStatus(status, performance.now());
      await Promise.race([
        this.#receiveWarnings(control, onListening),
        this.#watchEvents(control),
        this.#pollStatus(control),
      ]);
      return new NoDaemon('batond closed the connection');
    } catch (error) {
      return error;
    } finally {
      close();
      this.#pollSoon();
    }
  }

  async #receiveWarnings(control: Control, onListening: () => void): Promise<void> {
    for await (const notice of control.moves(this.#name, this.#listener.readyWithinMs ?? 1000)) {
      this.#tracker.handleNotification(notice, performance.now());
      if (notice.is === 'listening') onListening();
      else if (notice.is === 'over') this.#pollSoon();
      // Ignore a failure to send `ready`, because nothing waits for it if batond has exited.
      else this.#prepared.then(() => control.ready(notice.warning)).catch(() => undefined);
    }
  }

  async #watchEvents(control: Control): Promise<void> {
    for await (const { event } of control.events({ follow: true, last: 0 })) {
      if (isEventUsedFor(event, 'move-watch')) this.#pollSoon();
    }
  }

  async #pollStatus(control: Control): Promise<never> {
    for (;;) {
      const pauseMs = backOffDelayMs(this.#polls++, FIRST_POLL_MS, this.#listener.lookEveryMs ?? 250);
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, pauseMs);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
      this.#tracker.handleStatus((await control.status()).status, performance.now());
    }
  }

  #pollSoon(): void {
    this.#polls = 0;
    this.#wake();
  }

  async #call(callback: () => unknown): Promise<void> {
    try {
      if (!this.#ending.signal.aborted) await callback();
    } catch (error) {
      this.#reportError(error);
    }
  }

  #reportError(error: unknown): void {
    if (this.#listener.onError) this.#listener.onError(error);
    else process.emitWarning(`The whenMoved handler for ${this.#name} failed: ${String(error)}`);
  }
}
