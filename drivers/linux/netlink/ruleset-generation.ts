/**
 * Reads the generation of the nftables ruleset, which the kernel raises with each transaction of any program. The request
 * does not take the lock of transactions, so it never blocks.
 *
 * baton must not subscribe to the changes instead. While anyone listens, the kernel builds a message for each element of
 * a set that is loaded, and holds that lock many times longer.
 */

import { ReceiveBatch } from '../sockets/receive-batch.js';
import { decodeMessages, encodeMessage, NLM_F_REQUEST } from './message.js';
import { decodeGeneration, GENERATION_REQUEST, NETLINK_NETFILTER, NFT_MSG_GETGEN, NFT_MSG_NEWGEN } from './nftables.js';
import { asBuffer, openNetlinkSocket } from './session.js';

const REQUEST = encodeMessage(NFT_MSG_GETGEN, NLM_F_REQUEST, 0, GENERATION_REQUEST);
const REPLY_BYTES = 256;

/** The constructor throws if the socket cannot be opened. */
export class RulesetGeneration {
  readonly #socket = openNetlinkSocket(NETLINK_NETFILTER);
  readonly #reply = new ReceiveBatch(this.#socket, 1, REPLY_BYTES);

  /** Returns the generation, which wraps around at 32 bits, or null if the kernel does not tell it. */
  read(): number | null {
    this.#socket.send(REQUEST, null);
    if (this.#socket.receive() !== 1 || this.#reply.portId(0) !== 0) return null;
    const [reply] = decodeMessages(asBuffer(this.#reply.bytes(0)));
    return reply?.type === NFT_MSG_NEWGEN ? decodeGeneration(reply.payload) : null;
  }
}
