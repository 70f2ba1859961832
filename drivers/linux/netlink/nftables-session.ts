/**
 * One conversation with nf_tables: transactions and dumps, one at a time. The kernel holds up a request while somebody else has the
 * tables, 220 ms and more with a large firewall. So a thread of the addon carries each one, and the caller's event loop goes on.
 */
import { ERRNO, startCourier, type Courier, type NativeSocket } from '../socket.js';
import { sizeBuffer } from '../socket-buffer.js';
import { monotonicMs } from '../wake.js';
import { Refused, type Batch, type Refusal } from './batch.js';
import { Dump, Interrupted, throwUnlessRepeatable } from './dump.js';
import { readU32, writeU32 } from './host-order.js';
import {
  decodeMessages,
  decodeOutcome,
  encodeMessage,
  NetlinkError,
  NLM_F_DUMP,
  NLM_F_REQUEST,
  NLMSG_ERROR,
  type Message,
} from './message.js';
import { NETLINK_NETFILTER } from './nftables.js';
import { ANSWER_MS, bufferOf, openNetlink } from './session.js';

const HEADER = { length: 0, sequence: 8 } as const;
/** A table of thousands of addresses is one datagram. */
const SEND_BUFFER_BYTES = 4 * 1024 * 1024;
/** Asks for the rest of a long answer. */
const MORE = new Uint8Array(0);

export class NftablesSession {
  readonly #socket: NativeSocket = openNetlink(NETLINK_NETFILTER);
  readonly #courier: Courier;
  #answered: (answer: Buffer | number) => void = () => undefined;
  #sequence = 0;

  /** Tables with an owner belong to this session. Throws where the socket cannot be had. */
  constructor(threadName: string) {
    sizeBuffer(this.#socket, 'send', SEND_BUFFER_BYTES);
    this.#courier = startCourier(this.#socket, threadName, (answer) => this.#answered(answer));
  }

  /** The number by which the kernel names this session as the owner of a table. */
  get portId(): number {
    return readU32(bufferOf(this.#socket.getName()), 4);
  }

  /** Throws Refused, or NetlinkError if the kernel did not take it, or its answer was lost: then it may be done. */
  async commit({ bytes, starts }: Batch): Promise<void> {
    const first = this.#number(bytes);
    const refusals: Refusal[] = [];
    for (let request: Uint8Array = bytes, isDone = false; !isDone; request = MORE) {
      for (const message of messagesIn(await this.#ask(request))) {
        const at = ((message.sequence - first) >>> 0) - 1;
        if (message.type !== NLMSG_ERROR || at >= starts.length) continue;
        const error = decodeOutcome(message);
        if (error) refusals.push({ at, error });
        // An error for the begin message (at < 0) refuses the whole transaction; no further answers follow.
        isDone ||= at === starts.length - 1 || at < 0;
      }
    }
    if (refusals.length > 0) throw new Refused(refusals);
  }

  /** Everything that `decode` makes something of. Dumped anew until nothing changed meanwhile. Throws NetlinkError. */
  async dump<T>(type: number, parts: readonly Uint8Array[], decode: (payload: Buffer) => T | null): Promise<T[]> {
    for (const deadline = monotonicMs() + ANSWER_MS; ;) {
      try {
        return await this.#dumpOnce(encodeMessage(type, NLM_F_DUMP | NLM_F_REQUEST, 0, parts), new Dump(decode));
      } catch (error) {
        throwUnlessRepeatable(error, deadline);
      }
    }
  }

  async #dumpOnce<T>(bytes: Buffer, dump: Dump<T>): Promise<T[]> {
    const sequence = this.#number(bytes);
    for (let request: Uint8Array = bytes; ; request = MORE) {
      const answer = await this.#ask(request);
      if (answer === -ERRNO.ENOBUFS) throw new Interrupted('the answer was lost');
      const found = dump.take(messagesIn(answer).filter((message) => message.sequence === sequence));
      if (found !== null) return found;
    }
  }

  #ask(request: Uint8Array): Promise<Buffer | number> {
    return new Promise((resolve) => {
      this.#courier.ask(request);
      this.#answered = resolve;
    });
  }

  /** Gives each message a number of its own. Returns that of the first. */
  #number(bytes: Buffer): number {
    const first = (this.#sequence + 1) >>> 0;
    for (let at = 0; at < bytes.length; at += (readU32(bytes, at + HEADER.length) + 3) & ~3) {
      this.#sequence = (this.#sequence + 1) >>> 0;
      writeU32(bytes, this.#sequence, at + HEADER.sequence);
    }
    return first;
  }

  /** Also deletes the tables that this session owns, except those with NFT_TABLE_F_PERSIST. What is under way is never answered. */
  close(): void {
    this.#courier.close();
    this.#socket.close();
  }
}

function messagesIn(answer: Buffer | number): Message[] {
  if (typeof answer === 'number') throw NetlinkError.fromErrno(answer);
  if (answer.length === 0) throw new NetlinkError('ENODATA', 'the kernel did not answer');
  return decodeMessages(answer);
}
