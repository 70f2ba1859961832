/**
 * A netlink session with nf_tables that runs one transaction or dump at a time. The kernel blocks a request while
 * another program is changing the tables, for 220 ms or more with a large firewall. A native thread therefore sends
 * each request, and the caller's event loop keeps running.
 */

import { startNetlinkRequestThread, type NetlinkRequestThread } from '../native/request-thread.js';
import { ERRNO, type NativeSocket } from '../native/socket.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import { setSocketBufferSize } from '../sockets/socket-buffer.js';
import { NftTransactionError, type NftBatch, type NftMessageError } from './batch.js';
import { DumpCollector, NetlinkInterruptedError, throwUnlessRetryable } from './dump.js';
import { readU32, writeU32 } from './host-order.js';
import {
  decodeMessages,
  decodeNetlinkError,
  encodeMessage,
  NetlinkError,
  NLM_F_DUMP,
  NLM_F_REQUEST,
  NLMSG_ERROR,
  type NetlinkMessage,
} from './message.js';
import { NETLINK_NETFILTER } from './nftables.js';
import { NETLINK_REPLY_TIMEOUT_MS, openNetlinkSocket } from './session.js';

const HEADER = { length: 0, sequence: 8 } as const;
/** The send buffer is large because a table with thousands of addresses is sent as one datagram. */
const SEND_BUFFER_BYTES = 4 * 1024 * 1024;
/** Sending this empty request makes the native thread read the rest of a long reply. */
const READ_MORE = new Uint8Array(0);

export class NftablesSession {
  readonly #socket: NativeSocket = openNetlinkSocket(NETLINK_NETFILTER);
  readonly #requestThread: NetlinkRequestThread;
  #onReply: (answer: Buffer | number) => void = () => undefined;
  #sequence = 0;

  /**
   * Opens the session, which owns any tables that it creates with the owner flag. Throws if the socket cannot be
   * opened.
   */
  constructor(threadName: string) {
    setSocketBufferSize(this.#socket, 'send', SEND_BUFFER_BYTES);
    this.#requestThread = startNetlinkRequestThread(this.#socket, threadName, (answer) => this.#onReply(answer));
  }

  /**
   * Commits a transaction, and throws `NftTransactionError` if it is rejected. A `NetlinkError` means that sending
   * failed or the reply was lost, so the transaction may have been applied.
   */
  async commit({ bytes, starts }: NftBatch): Promise<void> {
    const first = this.#assignSequenceNumbers(bytes);
    const refusals: NftMessageError[] = [];
    for (let request: Uint8Array = bytes, isDone = false; !isDone; request = READ_MORE) {
      for (const message of decodeReply(await this.#send(request))) {
        const at = ((message.sequence - first) >>> 0) - 1;
        if (message.type !== NLMSG_ERROR || at >= starts.length) continue;
        const error = decodeNetlinkError(message);
        if (error) refusals.push({ at, error });
        // An error for the begin message (at < 0) refuses the whole transaction; no further answers follow.
        isDone ||= at === starts.length - 1 || at < 0;
      }
    }
    if (refusals.length > 0) throw new NftTransactionError(refusals);
  }

  /**
   * Dumps a table and returns every item that `decode` accepts. The dump is repeated until it is consistent. Throws
   * `NetlinkError`.
   */
  async dump<T>(type: number, parts: readonly Uint8Array[], decode: (payload: Buffer) => T | null): Promise<T[]> {
    for (const deadline = monotonicMs() + NETLINK_REPLY_TIMEOUT_MS; ;) {
      try {
        return await this.#dumpOnce(
          encodeMessage(type, NLM_F_DUMP | NLM_F_REQUEST, 0, parts),
          new DumpCollector(decode),
        );
      } catch (error) {
        throwUnlessRetryable(error, deadline);
      }
    }
  }

  async #dumpOnce<T>(bytes: Buffer, dump: DumpCollector<T>): Promise<T[]> {
    const sequence = this.#assignSequenceNumbers(bytes);
    for (let request: Uint8Array = bytes; ; request = READ_MORE) {
      const answer = await this.#send(request);
      if (answer === -ERRNO.ENOBUFS) {
        throw new NetlinkInterruptedError('the netlink reply from the kernel was lost (ENOBUFS)');
      }
      const found = dump.addReplies(decodeReply(answer).filter((message) => message.sequence === sequence));
      if (found !== null) return found;
    }
  }

  #send(request: Uint8Array): Promise<Buffer | number> {
    return new Promise((resolve) => {
      this.#requestThread.ask(request);
      this.#onReply = resolve;
    });
  }

  /** Gives each message its own sequence number, and returns the first number. */
  #assignSequenceNumbers(bytes: Buffer): number {
    const first = (this.#sequence + 1) >>> 0;
    for (let at = 0; at < bytes.length; at += (readU32(bytes, at + HEADER.length) + 3) & ~3) {
      this.#sequence = (this.#sequence + 1) >>> 0;
      writeU32(bytes, this.#sequence, at + HEADER.sequence);
    }
    return first;
  }

  /** Closes the session, which also deletes the tables that it owns. A pending request is never answered. */
  close(): void {
    this.#requestThread.close();
    this.#socket.close();
  }
}

function decodeReply(answer: Buffer | number): NetlinkMessage[] {
  if (typeof answer === 'number') throw NetlinkError.fromErrno(answer);
  if (answer.length === 0) throw new NetlinkError('ENODATA', 'the kernel did not answer');
  return decodeMessages(answer);
}
