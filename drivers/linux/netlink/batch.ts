/**
 * Transactions of nf_tables: messages between a begin and an end, done all or not at all. Source: the kernel's
 * net/netfilter/nfnetlink.c, nfnetlink_rcv_batch.
 */
import { encodeMessage, NLM_F_ACK, NLM_F_REQUEST, type NetlinkError } from './message.js';
import { generic, type Draft } from './nftables.js';

const NFNL_MSG_BATCH_BEGIN = 0x10;
const NFNL_MSG_BATCH_END = 0x11;
const SUBSYSTEM_NFTABLES = 10;

export interface Refusal {
  /** Index of the message among the drafts; -1: the transaction as a whole. */
  at: number;
  error: NetlinkError;
}

/** The kernel refused the transaction: nothing of it was done. */
export class Refused extends Error {
  constructor(readonly refusals: readonly Refusal[]) {
    super(refusals[0]?.error.message);
  }

  /** Is that message refused with that code, and no other one? */
  isOnly(at: number, code: string): boolean {
    return this.refusals.every((refusal) => refusal.at === at && refusal.error.code === code);
  }

  has(code: string): boolean {
    return this.refusals.some(({ error }) => error.code === code);
  }
}

/** A transaction ready to be sent, as often as wanted. Message `i` begins at `starts[i]`, the begin not counted. */
export interface Batch {
  bytes: Buffer;
  starts: number[];
}

export function encodeBatch(drafts: readonly Draft[]): Batch {
  const bracket = [generic(0, SUBSYSTEM_NFTABLES)];
  const pieces = [encodeMessage(NFNL_MSG_BATCH_BEGIN, NLM_F_REQUEST, 0, bracket)];
  const starts: number[] = [];
  let at = pieces[0]!.length;
  for (const [i, { type, flags, parts }] of drafts.entries()) {
    // Refusals come unasked; the last message's word tells that the transaction was done.
    const asked = flags | NLM_F_REQUEST | (i === drafts.length - 1 ? NLM_F_ACK : 0);
    const piece = encodeMessage(type, asked, 0, parts);
    starts.push(at);
    at += piece.length;
    pieces.push(piece);
  }
  pieces.push(encodeMessage(NFNL_MSG_BATCH_END, NLM_F_REQUEST, 0, bracket));
  return { bytes: Buffer.concat(pieces), starts };
}
