/**
 * One conversation with the kernel's rtnetlink: a request, its acknowledgement, the next one. It
 * blocks its thread, for the kernel does the work within the system call itself, which may take 150 ms and more while somebody
 * else holds rtnl.
 */
import type { Ms } from '../../../src/input.js';
import { AF, ERRNO, Inbox, netlinkAddress, openSocket, SOCK, SOL, type NativeSocket } from '../socket.js';
import { monotonicMs } from '../wake.js';
import { Dump, Interrupted, throwUnlessRepeatable } from './dump.js';
import {
  decodeMessages,
  decodeOutcome,
  encodeMessage,
  NetlinkError,
  NLMSG_ERROR,
  NLM_F_ACK,
  NLM_F_DUMP,
  NLM_F_REQUEST,
  type Message,
} from './message.js';

const NETLINK_ROUTE = 0;
/**
 * Options of level SOL_NETLINK: acknowledgements without our own request in them; with text; dumps that heed filters (Linux
 * 4.20).
 */
const NETLINK_CAP_ACK = 10;
const NETLINK_EXT_ACK = 11;
const NETLINK_GET_STRICT_CHK = 12;
/** The kernel fills at most 32 KiB for one read of a dump. */
const DATAGRAM_BYTES = 32 * 1024;
const DATAGRAMS = 4;
export const ANSWER_MS: Ms = 5000;
/** The acknowledgements of so many requests fit into the socket's buffer. */
const REQUESTS_AT_ONCE = 64;

/** The arguments of `Session.request`. */
export interface Request {
  type: number;
  flags: number;
  parts: readonly Uint8Array[];
}

/** Throws where the socket cannot be had. */
export function openNetlink(protocol: number): NativeSocket {
  const socket = openSocket(AF.netlink, SOCK.raw, protocol);
  socket.bind(netlinkAddress());
  socket.setOption(SOL.netlink, NETLINK_CAP_ACK, 1);
  socket.setOption(SOL.netlink, NETLINK_EXT_ACK, 1);
  return socket;
}

export class Session {
  readonly #socket: NativeSocket;
  readonly #inbox: Inbox;
  readonly #answerMs: Ms;
  #sequence = 0;
  /** Does the kernel filter dumps by link? If not, they are whole, and what was not asked for must be left out. */
  readonly filters: boolean;

  /** `answerMs`: how long to wait for one answer, all repetitions included. Throws where the socket cannot be had. */
  constructor(answerMs: Ms = ANSWER_MS) {
    this.#answerMs = answerMs;
    this.#socket = openNetlink(NETLINK_ROUTE);
    this.filters = this.#offer(NETLINK_GET_STRICT_CHK);
    this.#inbox = new Inbox(this.#socket, DATAGRAMS, DATAGRAM_BYTES);
  }

  #offer(option: number): boolean {
    try {
      this.#socket.setOption(SOL.netlink, option, 1);
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Returns when the kernel has done it; NetlinkError with the kernel's text if it refused. Asked again where the answer got
   * lost.
   */
  request(type: number, flags: number, parts: readonly Uint8Array[]): void {
    this.#insist((deadline) => {
      this.#send(type, flags | NLM_F_ACK, parts);
      for (;;)
        for (const message of this.#answers(deadline)) {
          if (message.type !== NLMSG_ERROR) continue;
          const refusal = decodeOutcome(message);
          if (refusal) throw refusal;
          return;
        }
    });
  }

  /**
   * Many at once: what the kernel says to each, null where it did it. One that is refused holds up none of those behind it. A
   * call for each costs a busy machine more than the work itself.
   */
  requestAll(requests: readonly Request[]): (NetlinkError | null)[] {
    const outcomes: (NetlinkError | null)[] = [];
    for (let from = 0; from < requests.length; from += REQUESTS_AT_ONCE)
      outcomes.push(...this.#requestTogether(requests.slice(from, from + REQUESTS_AT_ONCE)));
    return outcomes;
  }

  #requestTogether(requests: readonly Request[]): (NetlinkError | null)[] {
    return this.#insist((deadline) => {
      const first = (this.#sequence + 1) >>> 0;
      const messages = requests.map(({ type, flags, parts }) =>
        encodeMessage(type, flags | NLM_F_ACK | NLM_F_REQUEST, this.#nextSequence(), parts),
      );
      this.#sendBytes(Buffer.concat(messages));
      const outcomes = new Map<number, NetlinkError | null>();
      while (outcomes.size < requests.length)
        for (const message of this.#received(deadline)) {
          const at = (message.sequence - first) >>> 0;
          if (message.type === NLMSG_ERROR && at < requests.length) outcomes.set(at, decodeOutcome(message));
        }
      return requests.map((_, at) => outcomes.get(at) ?? null);
    });
  }

  /** Everything that `decode` makes something of. Dumped anew until nothing changed meanwhile. */
  dump<T>(type: number, parts: readonly Uint8Array[], decode: (payload: Buffer) => T | null): T[] {
    return this.#insist((deadline) => {
      this.#send(type, NLM_F_DUMP, parts);
      for (const dump = new Dump(decode); ;) {
        const found = dump.take(this.#answers(deadline));
        if (found !== null) return found;
      }
    });
  }

  #insist<T>(attempt: (deadline: Ms) => T): T {
    const deadline = monotonicMs() + this.#answerMs;
    for (;;) {
      try {
        return attempt(deadline);
      } catch (error) {
        throwUnlessRepeatable(error, deadline);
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

  /** What answers the last request; what came late for an earlier one is passed over. */
  #answers(deadline: Ms): Message[] {
    return this.#received(deadline).filter((message) => message.sequence === this.#sequence);
  }

  /** Messages of the next datagrams. */
  #received(deadline: Ms): Message[] {
    const count = this.#socket.receiveWait(Math.max(1, deadline - monotonicMs()));
    if (count === -ERRNO.ENOBUFS) throw new Interrupted('the answer was lost');
    if (count === -ERRNO.EINTR) return [];
    if (count === 0) throw new NetlinkError('ETIMEDOUT', `the kernel did not answer within ${this.#answerMs} ms`);
    if (count < 0) throw NetlinkError.fromErrno(-count);
    const messages: Message[] = [];
    for (let i = 0; i < count; i++) {
      if (this.#inbox.portId(i) !== 0) continue;
      if (this.#inbox.isCut(i)) throw new NetlinkError('EMSGSIZE', `an answer of ${this.#inbox.length(i)} bytes`);
      messages.push(...decodeMessages(bufferOf(this.#inbox.bytes(i))));
    }
    return messages;
  }

  close(): void {
    this.#socket.close();
  }
}

/** A view, not a copy. */
export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
