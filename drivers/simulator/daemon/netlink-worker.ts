/**
 * Simulates the daemon's netlink worker, which applies kernel changes and writes run directory records one at a time,
 * each with a realistic delay.
 */

import type { Action, RunDirectoryRecord, KernelNetworkChange } from '../../../src/core/action.js';
import type { Input, KernelStepFailure } from '../../../src/core/input.js';
import type { Host } from '../host/host.js';
import { applySimulatedKernelChange, ERROR_TEXT, affectedNics, isAlreadyApplied } from '../kernel/kernel.js';
import type { Errno } from '../kernel/routes.js';
import type { Random } from '../random.js';

export type NetlinkWorkerAction = Extract<Action, { kind: 'change-host' | 'persist' | 'observe' }>;
type HostChanged = Extract<Input, { kind: 'host-changed' }>;

/** The duration of one netlink request. The next constant is the time to write and rename one record. */
const STEP_MS = { from: 0.05, to: 0.3 };
const RECORD_MS = { from: 0.1, to: 0.4 };

/** The files of the run directory as JSON text. They survive a restart of the daemon. */
export type RunDirectory = Partial<Record<keyof RunDirectoryRecord, string>>;

export interface NetlinkWorkerOptions {
  host: Host;
  random: Random;
  runDirectory: RunDirectory;
  /** Called with the result of a change, or the results of the changes that `reportWithNext` has joined. */
  changed: (results: HostChanged[], nics: string[]) => void;
  observe: (nics: string[]) => void;
  /** Called before each kernel change. It returns false if the daemon was killed at this point. */
  mayChange: () => boolean;
  made: (step: KernelNetworkChange, code: Errno | null) => void;
}

export class SimulatedNetlinkWorker {
  readonly #options: NetlinkWorkerOptions;
  readonly #queue: NetlinkWorkerAction[] = [];
  readonly #unreported: { result: HostChanged; nics: string[] }[] = [];
  #busy = false;
  #ended = false;
  #frozen = false;
  /** The work to resume when the worker is no longer frozen. */
  #held: (() => void) | null = null;
  #idle: (() => void)[] = [];

  constructor(options: NetlinkWorkerOptions) {
    this.#options = options;
  }

  post(action: NetlinkWorkerAction): void {
    this.#queue.push(action);
    if (!this.#busy) this.#next();
  }

  /** Calls `done` when all work that was queued so far has finished. */
  settle(done: () => void): void {
    if (this.#busy) this.#idle.push(done);
    else done();
  }

  freeze(frozen: boolean): void {
    this.#frozen = frozen;
    if (frozen) return;
    const held = this.#held;
    this.#held = null;
    held?.();
  }

  end(): void {
    this.#ended = true;
  }

  #after(span: { from: number; to: number }, run: () => void): void {
    const { host, random } = this.#options;
    const go = (): void => {
      if (this.#ended) return;
      if (this.#frozen) this.#held = go;
      else run();
    };
    host.heldMs += host.slowMs;
    host.sim.clock.after(host.slowMs + random.between(span.from, span.to), go);
  }

  #next(): void {
    const action = this.#queue.shift();
    this.#busy = action !== undefined;
    if (action === undefined) {
      for (const done of this.#idle.splice(0)) done();
      return;
    }
    switch (action.kind) {
      case 'observe':
        this.#after(STEP_MS, () => {
          this.#options.observe(action.nics);
          this.#next();
        });
        break;
      case 'persist':
        if (action.record.boot === undefined) return this.#record(action.record, () => this.#next());
        // The boot mark takes no time, because a random duration would change the run of every recorded seed.
        this.#options.runDirectory.boot = JSON.stringify(action.record.boot);
        this.#next();
        break;
      case 'change-host':
        this.#record(action.record, () => this.#change(action, 0));
        break;
    }
  }

  #record(record: RunDirectoryRecord | undefined, then: () => void): void {
    if (record === undefined) {
      then();
      return;
    }
    this.#after(RECORD_MS, () => {
      for (const file of ['switch', 'ledger'] as const) {
        if (record[file] !== undefined) this.#options.runDirectory[file] = JSON.stringify(record[file]);
      }
      then();
    });
  }

  #change(action: Extract<NetlinkWorkerAction, { kind: 'change-host' }>, at: number): void {
    const step = action.steps[at];
    if (step === undefined) {
      this.#finish(action, undefined, false);
      return;
    }
    this.#after(STEP_MS, () => {
      const code = this.#applyStep(step);
      if (code === 'killed') return;
      if (code === null) this.#change(action, at + 1);
      else this.#fail(action, { step: at, code, text: ERROR_TEXT[code] });
    });
  }

  #fail(action: Extract<NetlinkWorkerAction, { kind: 'change-host' }>, failure: KernelStepFailure): void {
    const undo = action.undo?.slice(0, failure.step).reverse();
    const rollBack = (at: number): void => {
      const step = undo?.[at];
      if (step === undefined) {
        this.#finish(action, failure, undo !== undefined);
        return;
      }
      this.#after(STEP_MS, () => {
        if (this.#applyStep(step) !== 'killed') rollBack(at + 1);
      });
    };
    rollBack(0);
  }

  #applyStep(step: KernelNetworkChange): Errno | 'killed' | null {
    if (!this.#options.mayChange()) return 'killed';
    const code = applySimulatedKernelChange(this.#options.host, step);
    this.#options.made(step, code);
    return code !== null && isAlreadyApplied(step, code) ? null : code;
  }

  #finish(
    action: Extract<NetlinkWorkerAction, { kind: 'change-host' }>,
    failed: KernelStepFailure | undefined,
    undone: boolean,
  ): void {
    const { id, steps, reportWithNext } = action;
    this.#unreported.push({
      result: { kind: 'host-changed', id, ...(failed && { failed }), undone, ...(reportWithNext && { hasMore: true }) },
      nics: steps.flatMap(affectedNics),
    });
    if (!reportWithNext) {
      const done = this.#unreported.splice(0);
      const results = done.map(({ result }) => result);
      this.#options.changed(results, [...new Set(done.flatMap(({ nics }) => nics))]);
    }
    this.#next();
  }
}
