/**
 * Encodes nf_tables transactions: the messages between a begin and an end marker, which the kernel applies atomically.
 * See `nfnetlink_rcv_batch` in the kernel's net/netfilter/nfnetlink.c.
 */

import { encodeMessage, NLM_F_ACK, NLM_F_REQUEST, type NetlinkError } from './message.js';
import { encodeNfgenmsg, type NftMessage } from './nftables.js';

const NFNL_MSG_BATCH_BEGIN = 0x10;
const NFNL_MSG_BATCH_END = 0x11;
const SUBSYSTEM_NFTABLES = 10;

export interface NftMessageError {
  /** The index of the rejected message in the transaction, or -1 if the whole transaction was rejected. */
  at: number;
  error: NetlinkError;
}

/** The kernel rejected the transaction, so none of it was applied. */
export class NftTransactionError extends Error {
  constructor(readonly refusals: readonly NftMessageError[]) {
    super(refusals[0]?.error.message);
  }

  /** Returns whether only the message at index `at` was rejected, and with this error code. */
  isOnly(at: number, code: string): boolean {
    return this.refusals.every((refusal) => refusal.at === at && refusal.error.code === code);
  }

  has(code: string): boolean {
    return this.refusals.some(({ error }) => error.code === code);
  }
}

/**
 * An encoded transaction, which can be sent repeatedly. Message `i`, not counting the begin marker, starts at offset
 * `starts[i]`.
 */
export interface NftBatch {
  bytes: Buffer;
  starts: number[];
}

export function encodeNftBatch(drafts: readonly NftMessage[]): NftBatch {
  const bracket = [encodeNfgenmsg(0, SUBSYSTEM_NFTABLES)];
  const pieces = [encodeMessage(NFNL_MSG_BATCH_BEGIN, NLM_F_REQUEST, 0, bracket)];
  const starts: number[] = [];
  let at = pieces[0]!.length;
  for (const [i, { type, flags, parts }] of drafts.entries()) {
    // Only the last message requests an ACK, which confirms that the transaction was processed. The kernel reports
    // errors even without that request.
    const asked = flags | NLM_F_REQUEST | (i === drafts.length - 1 ? NLM_F_ACK : 0);
    const piece = encodeMessage(type, asked, 0, parts);
    starts.push(at);
    at += piece.length;
    pieces.push(piece);
  }
  pieces.push(encodeMessage(NFNL_MSG_BATCH_END, NLM_F_REQUEST, 0, bracket));
  return { bytes: Buffer.concat(pieces), starts };
}
