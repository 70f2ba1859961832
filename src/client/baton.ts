/** The client for programs that run longer than one batond does. `Control` is a single connection; this makes them as needed. */
import { setMaxListeners } from 'node:events';
import type { OperatorAnswer, OperatorRequest, ReportedState } from '../request.js';
import { HeldCalls, type Calls, type CallsOptions } from './calls.js';
import { closeOn, connectWithin, rest } from './connection.js';
import { NoDaemon, Refused, Unresponsive, type Control } from './control.js';
import type { DaemonStatus, JournalLine } from './document.js';
import { MoveWatch, type MoveListener } from './move-watch.js';

export interface BatonOptions {
  /** Default: `BATON_RUN_DIR` of the environment, else `/run/baton`. */
  runDir?: string;
  /** How long a request waits for a batond that is not there. Default 15000, which is what a cluster grants a restart. */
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

  /** Throws NoDaemon, as all below do, when no batond answers within `waitMs`. */
  status(): Promise<DaemonStatus> {
    return this.#repeating((control) => control.status());
  }

  /** An operator's order. It is never sent twice: NoDaemon after it was sent leaves open whether it was carried out. */
  ask(request: OperatorRequest): Promise<OperatorAnswer> {
    return this.#once((control) => control.ask(request));
  }

  /** Tells how a program with `reportsWithin` is. Throws Refused if the package has none that runs on this node. */
  async report(name: string, state: ReportedState, more: { program?: string; text?: string } = {}): Promise<void> {
    const send = (control: Control) => control.ask({ ask: 'agent-report', package: name, state, ...more });
    // A `failed` that came twice could be held against the program that was started in place of the failed one.
    const answer = await (state === 'failed' ? this.#once(send) : this.#repeating(send));
    if (!answer.ok) throw new Refused(answer.text);
  }

  /** The `last` lines of this node's journal, then each new one, once, through any restart. It ends with `close`. */
  async *events({ last = 0 }: { last?: number } = {}): AsyncIterable<JournalLine> {
    const { signal } = this.#closing;
    try {
      // One more than is wanted, so that there is a line to go on from.
      const past = await this.#repeating((control) => lastLines(control, last + 1));
      // A copy, for the caller may change the lines that it gets.
      let after = structuredClone(past.at(-1));
      yield* past.slice(Math.max(0, past.length - last));
      for (;;) {
        const control = await connectWithin(this.runDir, Infinity, signal);
        const close = closeOn(signal, control);
        try {
          for await (const line of control.events({ follow: true, ...(after && { after }) })) {
            after = structuredClone(line);
            yield line;
          }
        } finally {
          close();
        }
        await rest(signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** Tells the listener when the package leaves its node, and when it runs again. Throws Refused if there is no such package. */
  async whenMoved(name: string, listener: MoveListener): Promise<{ stop(): void }> {
    demandTime('lookEveryMs', listener.lookEveryMs);
    return this.#again(async (waitMs) => {
      const watch = new MoveWatch(name, listener);
      await watch.start(this.runDir, waitMs, this.#closing.signal);
      return watch;
    });
  }

  /** Calls that are made through the result are finished before a move that waits, held during any move, and repeated. */
  async callsTo(name: string, options: CallsOptions = {}): Promise<Calls> {
    demandTime('withinMs', options.withinMs);
    const calls = new HeldCalls(options);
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

  /** Ends all that this client does, so that the process can exit. */
  close(): void {
    this.#closing.abort();
  }

  async #once<T>(use: (control: Control) => Promise<T>, waitMs = this.#waitMs): Promise<T> {
    const control = await connectWithin(this.runDir, waitMs, this.#closing.signal);
    const close = closeOn(this.#closing.signal, control);
    return use(control).finally(close);
  }

  #repeating<T>(use: (control: Control) => Promise<T>): Promise<T> {
    return this.#again((waitMs) => this.#once(use, waitMs));
  }

  /** Tries the next batond if this one ends before it has answered. `attempt` is given what is left of the time to wait. */
  async #again<T>(attempt: (waitMs: number) => Promise<T>): Promise<T> {
    const until = performance.now() + this.#waitMs;
    for (;;) {
      try {
        return await attempt(until - performance.now());
      } catch (error) {
        if (!(error instanceof NoDaemon) || error instanceof Unresponsive || performance.now() >= until) throw error;
      }
      await rest(this.#closing.signal);
    }
  }
}

async function lastLines(control: Control, last: number): Promise<JournalLine[]> {
  const lines = await control.journal(last);
  // A list that was cut off ends as a whole one does. Only a batond that has sent all of it answers this.
  await control.status();
  return lines;
}

/** Node's timers take any other number for one millisecond. */
function demandTime(name: string, ms: number | undefined): void {
  if (ms !== undefined && !(ms >= 1 && ms < 2 ** 31))
    throw new RangeError(`${name}: milliseconds from 1 to ${2 ** 31 - 1} are wanted, not ${ms}`);
}
