/**
 * A synchronous rtnetlink session, which sends a request and waits for its acknowledgment before the next one. It
 * blocks its thread, because the kernel does the work inside the system call, which can take 150 ms or more while
 * another task holds the rtnl lock.
 */

import type { Ms } from '../../../src/base/time.js';
import { AF, ERRNO, netlinkAddress, openSocket, SOCK, SOL, type NativeSocket } from '../native/socket.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import { ReceiveBatch } from '../sockets/receive-batch.js';
import { DumpCollector, NetlinkInterruptedError, throwUnlessRetryable } from './dump.js';
import {
  decodeMessages,
  decodeNetlinkError,
  encodeMessage,
  NetlinkError,
  NLMSG_ERROR,
  NLM_F_ACK,
  NLM_F_DUMP,
  NLM_F_REQUEST,
  type NetlinkMessage,
} from './message.js';

const NETLINK_ROUTE = 0;
/**
 * These SOL_NETLINK options enable acknowledgments that omit the request, extended error messages, and dumps that honor
 * filters (Linux 4.20).
 */
const NETLINK_CAP_ACK = 10;
const NETLINK_EXT_ACK = 11;
const NETLINK_GET_STRICT_CHK = 12;
/** The kernel returns at most 32 KiB for one read of a dump. */
const DATAGRAM_BYTES = 32 * 1024;
const DATAGRAMS = 4;
export const NETLINK_REPLY_TIMEOUT_MS: Ms = 5000;
/** The batch size is limited so that all acknowledgments fit in the socket's receive buffer. */
const REQUESTS_AT_ONCE = 64;

/** The arguments of `RtnetlinkSession.request`. */
export interface NetlinkRequest {
  type: number;
  flags: number;
  parts: readonly Uint8Array[];
}

/** Opens and binds a netlink socket, and throws if that fails. */
export function openNetlinkSocket(protocol: number): NativeSocket {
  const socket = openSocket(AF.netlink, SOCK.raw, protocol);
  socket.bind(netlinkAddress());
  socket.setOption(SOL.netlink, NETLINK_CAP_ACK, 1);
  socket.setOption(SOL.netlink, NETLINK_EXT_ACK, 1);
  return socket;
}

export class RtnetlinkSession {
  readonly #socket: NativeSocket;
  readonly #inbox: ReceiveBatch;
  readonly #answerMs: Ms;
  #sequence = 0;
  /** Whether the kernel can filter dumps by link. If it cannot, the caller must filter the full dump. */
  readonly filters: boolean;

  /** `answerMs` is the timeout for one reply, including all retries. Throws if the socket cannot be opened. */
  constructor(answerMs: Ms = NETLINK_REPLY_TIMEOUT_MS) {
    this.#answerMs = answerMs;
    this.#socket = openNetlinkSocket(NETLINK_ROUTE);
    this.filters = this.#tryEnableOption(NETLINK_GET_STRICT_CHK);
    this.#inbox = new ReceiveBatch(this.#socket, DATAGRAMS, DATAGRAM_BYTES);
  }

  #tryEnableOption(option: number): boolean {
    try {
      this.#socket.setOption(SOL.netlink, option, 1);
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Sends a request and returns once the kernel has applied it. A rejection throws a `NetlinkError` with the kernel's
   * message. The request is repeated if the reply is lost.
   */
  request(type: number, flags: number, parts: readonly Uint8Array[]): void {
    this.#withRetries((deadline) => {
      this.#send(type, flags | NLM_F_ACK, parts);
      for (;;) {
        for (const message of this.#readReplies(deadline)) {
          if (message.type !== NLMSG_ERROR) continue;
          const error = decodeNetlinkError(message);
          if (error) throw error;
          return;
        }
      }
    });
  }

  /**
   * Sends many requests in batches, and returns each one's error or null. A rejected request does not affect later
   * ones. On a busy host, one system call per request would cost more than the work itself.
   */
  requestAll(requests: readonly NetlinkRequest[]): (NetlinkError | null)[] {
    const outcomes: (NetlinkError | null)[] = [];
    for (let from = 0; from < requests.length; from += REQUESTS_AT_ONCE) {
      outcomes.push(...this.#requestTogether(requests.slice(from, from + REQUESTS_AT_ONCE)));
    }
    return outcomes;
  }

  #requestTogether(requests: readonly NetlinkRequest[]): (NetlinkError | null)[] {
    return this.#withRetries((deadline) => {
      const first = (this.#sequence + 1) >>> 0;
      const messages = requests.map(({ type, flags, parts }) =>
        encodeMessage(type, flags | NLM_F_ACK | NLM_F_REQUEST, this.#nextSequence(), parts),
      );
      this.#sendBytes(Buffer.concat(messages));
      const outcomes = new Map<number, NetlinkError | null>();
      while (outcomes.size < requests.length) {
        for (const message of this.#readMessages(deadline)) {
          const at = (message.sequence - first) >>> 0;
          if (message.type === NLMSG_ERROR && at < requests.length) outcomes.set(at, decodeNetlinkError(message));
        }
      }
      return requests.map((_, at) => outcomes.get(at) ?? null);
    });
  }

  /** Requests one object and returns it decoded. A rejection throws a `NetlinkError`. */
  get<T>(type: number, parts: readonly Uint8Array[], decode: (payload: Buffer) => T): T {
    return this.#withRetries((deadline) => {
      this.#send(type, 0, parts);
      for (;;) {
        for (const message of this.#readReplies(deadline)) {
          const error = message.type === NLMSG_ERROR ? decodeNetlinkError(message) : null;
          if (error) throw error;
          return decode(message.payload);
        }
      }
    });
  }

  /** Dumps a kernel table and returns every item that `decode` accepts. The dump is repeated until it is consistent. */
  dump<T>(type: number, parts: readonly Uint8Array[], decode: (payload: Buffer) => T | null): T[] {
    return this.#withRetries((deadline) => {
      this.#send(type, NLM_F_DUMP, parts);
      for (const dump = new DumpCollector(decode); ;) {
        const found = dump.addReplies(this.#readReplies(deadline));
        if (found !== null) return found;
      }
    });
  }

  #withRetries<T>(attempt: (deadline: Ms) => T): T {
    const deadline = monotonicMs() + this.#answerMs;
    for (;;) {
      try {
        return attempt(deadline);
      } catch (error) {
        throwUnlessRetryable(error, deadline);
      }
    }
  }

  #send(type: number, flags: number, parts: readonly Uint8Array[]): void {
    this.#sendBytes(encodeMessage(type, flags | NLM_F_REQUEST, this.#nextSequence(), parts));
  }

  #nextSequence(): number {
    return (this.#sequence = (this.#sequence + 1) >>> 0);
  }

  #sendBytes(bytes: Uint8Array): void {
    const result = this.#socket.send(bytes, null);
    if (result < 0) throw NetlinkError.fromErrno(-result);
  }

  /** Reads the replies to the last request, and discards late replies to earlier ones. */
  #readReplies(deadline: Ms): NetlinkMessage[] {
    return this.#readMessages(deadline).filter((message) => message.sequence === this.#sequence);
  }

  /** Waits for the next datagrams and returns their messages. */
  #readMessages(deadline: Ms): NetlinkMessage[] {
    const count = this.#socket.receiveWait(Math.max(1, deadline - monotonicMs()));
    if (count === -ERRNO.ENOBUFS) {
      throw new NetlinkInterruptedError('the netlink reply from the kernel was lost (ENOBUFS)');
    }
    if (count === -ERRNO.EINTR) return [];
    if (count === 0) throw new NetlinkError('ETIMEDOUT', `the kernel did not answer within ${this.#answerMs} ms`);
    if (count < 0) throw NetlinkError.fromErrno(-count);
    const messages: NetlinkMessage[] = [];
    for (let i = 0; i < count; i++) {
      if (this.#inbox.portId(i) !== 0) continue;
      if (this.#inbox.isTruncated(i)) {
        throw new NetlinkError('EMSGSIZE', `a netlink reply of ${this.#inbox.length(i)} bytes is too large`);
      }
      messages.push(...decodeMessages(asBuffer(this.#inbox.bytes(i))));
    }
    return messages;
  }

  close(): void {
    this.#socket.close();
  }
}

/** Wraps the bytes in a Buffer without copying them. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
