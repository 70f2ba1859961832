/** Gathers the kernel's answers to one request for a dump. */
import type { Ms } from '../../../src/input.js';
import { monotonicMs } from '../wake.js';
import { decodeOutcome, NetlinkError, NLM_F_DUMP_INTR, NLMSG_DONE, NLMSG_ERROR, type Message } from './message.js';

/** A request must be repeated: a part of its answer was lost, or the table changed meanwhile. */
export class Interrupted extends Error {}

/** An interrupted request is repeated until the deadline, and fails with EINTR then. */
export function throwUnlessRepeatable(error: unknown, deadline: Ms): void {
  if (!(error instanceof Interrupted)) throw error;
  if (monotonicMs() >= deadline) throw new NetlinkError('EINTR', error.message);
}

export class Dump<T> {
  readonly #decode: (payload: Buffer) => T | null;
  readonly #found: T[] = [];
  #isTorn = false;

  constructor(decode: (payload: Buffer) => T | null) {
    this.#decode = decode;
  }

  /** With the last answer, everything that `decode` made something of; null before. Throws NetlinkError or Interrupted. */
  take(answers: readonly Message[]): T[] | null {
    for (const message of answers) {
      this.#isTorn ||= (message.flags & NLM_F_DUMP_INTR) !== 0;
      if (message.type === NLMSG_DONE || message.type === NLMSG_ERROR) {
        const refusal = decodeOutcome(message);
        if (refusal) throw refusal;
        if (this.#isTorn) throw new Interrupted('the table changed while it was dumped');
        return this.#found;
      }
      const item = this.#decode(message.payload);
      if (item !== null) this.#found.push(item);
    }
    return null;
  }
}
