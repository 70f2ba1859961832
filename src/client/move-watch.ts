/**
 * Follows one package for `whenMoved`, through restarts of batond. Warnings come by themselves. All else is read from the status,
 * because the journal of a node that neither gives, takes nor coordinates says nothing of a move.
 */
import { closeOn, connectWithin, rest } from './connection.js';
import { NoDaemon, Refused, type Control } from './control.js';
import { Whereabouts, type Leaving, type Moved } from './whereabouts.js';

export interface MoveListener {
  /** The package leaves its node. If `leaving.order` is set, the move waits for the promise that this returns. */
  before?(leaving: Leaving): unknown;
  /** It runs again. Called once for each `before`, even if that has not finished. */
  after?(moved: Moved): unknown;
  /** What the two above throw, and what a restarted batond refuses. Default: a warning of the process. */
  onError?(error: unknown): void;
  /** How long a planned move waits for `before`. Default 1000, at most 30000. */
  readyWithinMs?: number;
  /** How often the status is read while nothing happens. Default 250. */
  lookEveryMs?: number;
}

/** After any sign of a move the status is read again this soon, and then half as often each time. */
const FIRST_LOOK_MS = 2;
const TELLING_EVENTS = ['package', 'placed', 'peer-health'];

export class MoveWatch {
  readonly #name: string;
  readonly #listener: MoveListener;
  readonly #whereabouts: Whereabouts;
  readonly #ending = new AbortController();
  /** Settles when the latest `before` has finished. */
  #prepared: Promise<void> = Promise.resolve();
  #pauseMs = FIRST_LOOK_MS;
  #wake = (): void => {};

  constructor(name: string, listener: MoveListener) {
    this.#name = name;
    this.#listener = listener;
    this.#whereabouts = new Whereabouts(name, {
      before: (leaving) => {
        this.#prepared = this.#call(() => listener.before?.(leaving));
        this.#hurry();
      },
      after: (moved) => void this.#call(() => listener.after?.(moved)),
    });
  }

  /** Resolves once batond warns. Throws NoDaemon or Refused; later troubles are outlived. `signal` stops it, too. */
  async start(runDir: string, waitMs: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    signal.addEventListener('abort', () => this.stop(), { signal: this.#ending.signal });
    try {
      const control = await connectWithin(runDir, waitMs, this.#ending.signal);
      await new Promise<void>((resolve, reject) => void this.#keep(runDir, control, resolve).catch(reject));
    } catch (error) {
      this.stop();
      throw error;
    }
  }

  /** Nothing is told after this, and no move waits for this listener. */
  stop(): void {
    this.#ending.abort();
  }

  /** Throws only what ends the first connection before batond has begun to warn. */
  async #keep(runDir: string, first: Control, onListening: () => void): Promise<void> {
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
      if (error instanceof Refused && error.message !== refusal) this.#complain(error);
      refusal = error instanceof Refused ? error.message : '';
      this.#whereabouts.lose();
      await rest(signal);
      control = await connectWithin(runDir, Infinity, signal).catch(() => null);
    }
  }

  /** Follows for as long as this connection lasts, and returns what ended it. */
  async #follow(control: Control, onListening: () => void): Promise<unknown> {
    const close = closeOn(this.#ending.signal, control);
    try {
      const { status } = await control.status();
      const names = status.packages.map(({ name }) => name);
      if (!names.includes(this.#name))
        throw new Refused(`there is no package ${this.#name}; there is ${names.join(', ') || 'none'}`);
      this.#whereabouts.see(status, performance.now());
      await Promise.race([this.#hear(control, onListening), this.#read(control), this.#look(control)]);
      return new NoDaemon('batond hung up');
    } catch (error) {
      return error;
    } finally {
      close();
      this.#hurry();
    }
  }

  async #hear(control: Control, onListening: () => void): Promise<void> {
    for await (const news of control.moves(this.#name, this.#listener.readyWithinMs ?? 1000)) {
      this.#whereabouts.hear(news, performance.now());
      if (news.is === 'listening') onListening();
      else if (news.is === 'over') this.#hurry();
      // If batond has gone meanwhile, nothing waits for the answer.
      else this.#prepared.then(() => control.ready(news.warning)).catch(() => undefined);
    }
  }

  async #read(control: Control): Promise<void> {
    for await (const { event } of control.events({ follow: true, last: 0 }))
      if (TELLING_EVENTS.includes(event)) this.#hurry();
  }

  async #look(control: Control): Promise<never> {
    for (;;) {
      const pauseMs = Math.min(this.#pauseMs, this.#listener.lookEveryMs ?? 250);
      this.#pauseMs = 2 * pauseMs;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, pauseMs);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
      this.#whereabouts.see((await control.status()).status, performance.now());
    }
  }

  #hurry(): void {
    this.#pauseMs = FIRST_LOOK_MS;
    this.#wake();
  }

  async #call(callback: () => unknown): Promise<void> {
    try {
      if (!this.#ending.signal.aborted) await callback();
    } catch (error) {
      this.#complain(error);
    }
  }

  #complain(error: unknown): void {
    if (this.#listener.onError) this.#listener.onError(error);
    else process.emitWarning(`whenMoved of ${this.#name}: ${String(error)}`);
  }
}
