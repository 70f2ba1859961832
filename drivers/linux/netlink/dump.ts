/** Collects the kernel's replies to one netlink dump request. */

import type { Ms } from '../../../src/base/time.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import {
  decodeNetlinkError,
  NetlinkError,
  NLM_F_DUMP_INTR,
  NLMSG_DONE,
  NLMSG_ERROR,
  type NetlinkMessage,
} from './message.js';

/**
 * Signals that a netlink request must be repeated, because part of the reply was lost or the table changed during the
 * dump.
 */
export class NetlinkInterruptedError extends Error {}

/**
 * Returns normally if an interrupted request may be retried. It rethrows any other error, and throws EINTR once the
 * deadline has passed.
 */
export function throwUnlessRetryable(error: unknown, deadline: Ms): void {
  if (!(error instanceof NetlinkInterruptedError)) throw error;
  if (monotonicMs() >= deadline) throw new NetlinkError('EINTR', error.message);
}

export class DumpCollector<T> {
  readonly #decode: (payload: Buffer) => T | null;
  readonly #found: T[] = [];
  #isInconsistent = false;

  constructor(decode: (payload: Buffer) => T | null) {
    this.#decode = decode;
  }

  /**
   * Adds reply messages. Returns all decoded items once the last message has arrived, and null until then. Throws
   * `NetlinkError` or `NetlinkInterruptedError`.
   */
  addReplies(answers: readonly NetlinkMessage[]): T[] | null {
    for (const message of answers) {
      this.#isInconsistent ||= (message.flags & NLM_F_DUMP_INTR) !== 0;
      if (message.type === NLMSG_DONE || message.type === NLMSG_ERROR) {
        const error = decodeNetlinkError(message);
        if (error) throw error;
        if (this.#isInconsistent) throw new NetlinkInterruptedError('the kernel table changed while it was being read');
        return this.#found;
      }
      const item = this.#decode(message.payload);
      if (item !== null) this.#found.push(item);
    }
    return null;
  }
}
