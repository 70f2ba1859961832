/** Runs hooks in the main thread, from one queue per package. The state machine never waits for them or learns their results. */

import { createHash } from 'node:crypto';
import { runConfiguredCommand } from '../../../drivers/agent/run-once.js';
import type { Hook, HookState } from '../../base/model/hook.js';
import type { Ms } from '../../base/time.js';
import { secretArguments } from '../../config/redaction/secrets.js';
import { lastOutputLineAsErrorSuffix } from '../../core/reporting/journal.js';
import type { JournalEntry } from '../../core/status.js';
import { describeAgentOutcome } from '../../render/wording/checks.js';
import type { HookTransition } from './hook-observer.js';
import type { HookRecord, HookRecords } from './hook-records.js';

/** The number of transitions that may wait behind a slow hook. Beyond it, the oldest is skipped. */
export const WAITING_MAX = 16;
/** When the daemon stops or restarts, the hooks of earlier transitions get this long to finish. */
export const EARLIER_HOOKS_WAIT_MS: Ms = 5000;
/** The time that the `stop` hooks get after that. */
export const STOP_HOOKS_WAIT_MS: Ms = 30_000;
/** A killed process may hang in the kernel, so its queue waits only this long for it. */
const KILLED_WAIT_MS: Ms = 5000;

const KEEPALIVED_STATES: Record<HookState, string> = {
  active: 'MASTER',
  standby: 'BACKUP',
  fault: 'FAULT',
  stop: 'STOP',
};
const KEEPALIVED_DEFAULT_PRIORITY = 100;

interface Queue {
  waiting: HookTransition[];
  current: { transition: HookTransition; abort: AbortController } | null;
  emptied: Promise<void>;
}

export class HookRunner {
  readonly #records: HookRecords;
  readonly #log: (entry: Omit<JournalEntry, 'at'>) => void;
  readonly #queues = new Map<string, Queue>();
  #isClosed = false;

  constructor(records: HookRecords, log: (entry: Omit<JournalEntry, 'at'>) => void) {
    this.#records = records;
    this.#log = log;
  }

  get isBusy(): boolean {
    return this.#queues.size > 0;
  }

  add(transition: HookTransition): void {
    if (this.#isClosed) return;
    const known = this.#queues.get(transition.package);
    if (known === undefined) {
      const queue: Queue = { waiting: [transition], current: null, emptied: Promise.resolve() };
      this.#queues.set(transition.package, queue);
      queue.emptied = this.#work(transition.package, queue);
    } else if (known.waiting.push(transition) > WAITING_MAX) {
      this.#logSkipped(known.waiting.shift()!, `more than ${WAITING_MAX} state changes were waiting for a slow hook`);
    }
  }

  /** Waits until no hook runs or waits, but at most for `withinMs`. */
  async settle(withinMs: Ms): Promise<void> {
    await waitAtMost(withinMs, Promise.all([...this.#queues.values()].map(({ emptied }) => emptied)));
  }

  /** Gives the `stop` hooks their turn, even if an earlier hook hangs, and then closes. */
  async finish(earlierMs: Ms = EARLIER_HOOKS_WAIT_MS, stopMs: Ms = STOP_HOOKS_WAIT_MS): Promise<void> {
    await this.settle(earlierMs);
    for (const { waiting, current } of this.#queues.values()) {
      for (const skipped of waiting.splice(0, waiting.length - 1)) this.#logSkipped(skipped, 'batond is stopping');
      if (current?.transition.state !== 'stop') current?.abort.abort();
    }
    await this.settle(stopMs);
    this.close();
  }

  /** Kills the running hooks. The next daemon runs them again if their state still applies. */
  close(): void {
    this.#isClosed = true;
    for (const { current } of this.#queues.values()) current?.abort.abort();
  }

  async #work(name: string, queue: Queue): Promise<void> {
    for (let transition; !this.#isClosed && (transition = queue.waiting.shift());) {
      queue.current = { transition, abort: new AbortController() };
      await this.#deliver(transition, queue.current.abort.signal);
      if (transition.cause === 'removed' && !queue.current.abort.signal.aborted) this.#records.delete(name);
    }
    this.#queues.delete(name);
  }

  async #deliver(transition: HookTransition, signal: AbortSignal): Promise<void> {
    const { package: name, state, priority, environment } = transition;
    const last = this.#records.get(name);
    const hooks = transition.hooks.filter(({ on }) => on.includes(state));
    const digests = hooks.map(hookDigest);
    const record: HookRecord =
      last?.state === state
        ? { ...last, finished: last.finished.filter((digest) => digests.includes(digest)) }
        : { state, previous: last?.state ?? null, finished: [] };
    if (transition.isAdopted) record.finished = digests;
    record.removal = { hooks: transition.hooks.filter(({ on }) => on.includes('stop')), priority, environment };
    const finishedEarlier = new Set(record.finished);
    this.#records.set(name, record);
    for (const [i, hook] of hooks.entries()) {
      if (finishedEarlier.has(digests[i]!)) continue;
      await this.#run(hook, transition, record.previous, signal);
      if (signal.aborted) return;
      record.finished.push(digests[i]!);
      this.#records.set(name, record);
    }
  }

  async #run(hook: Hook, transition: HookTransition, previous: HookState | null, signal: AbortSignal): Promise<void> {
    const { package: name, state, cause, priority } = transition;
    const log = (result: 'done' | 'failed', evidence: object): void =>
      this.#log({
        event: 'hook',
        package: name,
        ...(previous && { from: previous }),
        to: state,
        cause: result,
        evidence: { program: hook.command[0], reason: cause, ...evidence },
      });
    const environment = {
      ...transition.environment,
      BATON_STATE: state,
      BATON_PREVIOUS_STATE: previous ?? '',
      BATON_CAUSE: cause,
      BATON_PRIORITY: String(priority ?? ''),
    };
    const { timeoutMs, user } = hook;
    // The event is logged at once, because the event log may be closed by the time that the process has exited.
    const logAbort = (): void => log('failed', { text: 'was killed because batond is exiting' });
    signal.addEventListener('abort', logAbort);
    const options = { withinMs: timeoutMs, user, environment, signal, secrets: secretArguments(hook.command) };
    const run = runConfiguredCommand([...hook.command, ...keepalivedArguments(hook, transition)], options);
    const { outcome, output = '', tookMs = timeoutMs } = (await waitAtMost(timeoutMs + KILLED_WAIT_MS, run)) ?? {};
    signal.removeEventListener('abort', logAbort);
    if (signal.aborted) return;
    if (outcome?.how === 'exited' && outcome.code === 0) return log('done', { tookMs: Math.round(tookMs) });
    const isLate = outcome === undefined || outcome.how === 'timed-out';
    const ending = isLate ? `was killed after its timeout of ${timeoutMs / 1000} s` : describeAgentOutcome(outcome);
    log('failed', { tookMs: Math.round(tookMs), text: `${ending}${lastOutputLineAsErrorSuffix(output)}` });
  }

  #logSkipped({ package: name, state }: HookTransition, text: string): void {
    this.#log({ event: 'hook', package: name, to: state, cause: 'skipped', evidence: { text } });
  }
}

/** Returns the arguments that keepalived appends to a `notify` script. It gives a sync group the priority 0. */
function keepalivedArguments({ keepalivedArguments: first }: Hook, { state, priority }: HookTransition): string[] {
  if (first === undefined) return [];
  const shown = first[0] === 'GROUP' ? 0 : (priority ?? KEEPALIVED_DEFAULT_PRIORITY);
  return [...first, KEEPALIVED_STATES[state], String(shown)];
}

/** Identifies a hook by what it runs, so that a new timeout or list of states does not run it again. */
function hookDigest({ command, user, keepalivedArguments }: Hook): string {
  return createHash('sha256')
    .update(JSON.stringify([command, user, keepalivedArguments]))
    .digest('hex');
}

async function waitAtMost<T>(ms: Ms, work: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => (timer = setTimeout(() => resolve(undefined), ms)));
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}
