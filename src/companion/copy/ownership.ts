/** The right to copy: this node runs the package, in one epoch, under a lease that has not ended. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Control } from '../client/control.js';
import type { NodeStatus } from '../status.js';
import { messageOf } from './task.js';

const ASK_EACH_MS = 100;

/** The package has halted or moved. That is no fault of the copy that it ends. */
export class PackageLeft extends Error {
  override readonly name = 'PackageLeft';
}

/** Node and epoch, as `alpha 3.17`; or why this node may not copy, and whether that is since the package does not run here. */
export function tenureIn(
  status: NodeStatus,
  name: string,
): { tenure: string } | { tenure: null; why: string; hasLeft: boolean } {
  const none = (why: string, hasLeft = true) => ({ tenure: null, why, hasLeft });
  const one = status.packages.find((it) => it.name === name);
  if (one?.state !== 'running') return none(`${name} does not run`);
  if (one.node !== status.node) return none(`${name} runs on ${one.node}, and only that node copies its files`);
  if ((status.membership?.leaseLeftMs ?? 0) <= 0) return none(`${status.node} has no lease`, false);
  return { tenure: `${status.node} ${one.epoch}` };
}

/** Has an order brought the package here so lately that it may be a drill's? Only the node that runs a drill knows of it. */
export function isVisiting({ packages, now }: NodeStatus, name: string, visitMs: number): boolean {
  const one = packages.find((it) => it.name === name);
  const cause = one?.reasons?.at(-1)?.cause;
  return (cause === 'operator' || cause === 'follows') && now - one!.since < visitMs;
}

/** Keeps asking batond whether a tenure lasts. */
export class TenureWatch {
  readonly #control: Pick<Control, 'status'>;
  readonly #package: string;
  readonly #tenure: string;
  readonly #ending = new AbortController();
  #timer: NodeJS.Timeout | undefined;

  constructor(control: Pick<Control, 'status'>, name: string, tenure: string) {
    this.#control = control;
    this.#package = name;
    this.#tenure = tenure;
    void this.#poll();
  }

  /** Aborted when the tenure is over, or the lease has run out without news from batond. */
  get over(): AbortSignal {
    return this.#ending.signal;
  }

  /** Asks now. Throws an Error if it is over. */
  async confirm(): Promise<void> {
    const askedAt = performance.now();
    try {
      const { status } = await this.#control.status();
      const now = tenureIn(status, this.#package);
      if (now.tenure === null) this.end(now.why, now.hasLeft);
      else if (now.tenure !== this.#tenure) this.end(`${this.#package} was placed anew`, true);
      clearTimeout(this.#timer);
      // Counted from the question, since the answer may have been long on its way.
      const leftMs = Math.max(0, askedAt + (status.membership?.leaseLeftMs ?? 0) - performance.now());
      if (!this.over.aborted) this.#timer = setTimeout(() => this.end('the lease was not renewed in time'), leftMs);
    } catch (error) {
      this.end(messageOf(error).split('\n')[0]!);
    }
    this.over.throwIfAborted();
  }

  end(why: string, hasLeft = false): void {
    clearTimeout(this.#timer);
    this.#ending.abort(new (hasLeft ? PackageLeft : Error)(`the copy was ended: ${why}`));
  }

  async #poll(): Promise<void> {
    try {
      for (;;) {
        await this.confirm();
        await sleep(ASK_EACH_MS, undefined, { signal: this.over });
      }
    } catch {
      // `over` has the reason.
    }
  }
}
