/**
 * One typed section of a heartbeat, whose bytes are written and read by a single stage. The wire format is: kind 1 ·
 * length 2 · bytes.
 */

import { numberAt, putNumber } from './octet.js';

export interface HeartbeatPart {
  kind: PartKind;
  /** The content of the part, which is at most `PART_MAX_BYTES` long. */
  bytes: Uint8Array;
}

/**
 * The kinds of heartbeat parts. The numbers are part of the wire format, so they must be unique and are never reused.
 * Numbers below 16 belong to the health stage.
 */
export const PART_KIND = {
  /** The membership stage's heartbeat header, which is sent with every heartbeat, followed by its Raft-style messages. */
  header: 16,
  append: 17,
  answer: 18,
  grant: 19,
  ask: 20,
  reply: 21,
  /** One chunk of a cluster state that does not fit in a single part. */
  piece: 22,
  /** The sender's health flags, which the membership stage sends alongside the heartbeat header. */
  healthFlags: 23,
  /** The sender's capabilities, which the membership stage sends alongside the heartbeat header. */
  capabilities: 24,
  /** A voter's acknowledgment of an append that it cannot answer until its disk has completed a write. */
  earlyAck: 25,
  /**
   * The messages that distribute a new configuration: the newest revision that the sender knows of, a transfer control
   * message, and a chunk of configuration text.
   */
  revision: 26,
  letter: 27,
  leaf: 28,
  /** The message with which a coordinator passes its role to another node. */
  roleTransfer: 29,
  /** The digest of the edited file with which the sender was restarted (rule F9). */
  draft: 31,
  /** An operator's request that is forwarded to the coordinator, and its response. */
  request: 32,
  outcome: 33,
  /** A report of which of a package's prerequisites are present on the sender's host. */
  prerequisites: 34,
  /**
   * The messages for programs that want a warning before a planned move: that such a program exists, the warning
   * itself, and the program's reply.
   */
  warning: 35,
  /** The sender's results of the reachability probes. */
  reachability: 36,
  /** The membership stage's report that an exclusive package may have run twice. */
  doubleRun: 38,
  /** The takeover stage's request to probe who answers for an address, and the result of that probe. */
  inquiry: 40,
  probeResult: 41,
  /** The takeover stage's query whether a peer saw frames from a test MAC, and the list of MACs that it saw. */
  macTest: 42,
  heard: 43,
  /** The progress of a relayed move, which its source and destination nodes report to each other. */
  relay: 46,
  /** The test of the path between the two nodes of a relayed move. */
  pathTest: 48,
  /** What the sender knows about the ports of the virtual IPs, and its addresses that the configuration does not name. */
  ports: 49,
  ownAddresses: 50,
} as const;

export type PartKind = number;

/**
 * Returns whether the heartbeat part is about distributing a configuration. Such parts are accepted even from a node
 * with a different configuration, because they do not depend on the order of anything in the file.
 */
export function isConfigTransferPart({ kind }: HeartbeatPart): boolean {
  return (kind >= PART_KIND.revision && kind <= PART_KIND.leaf) || kind === PART_KIND.draft;
}

/** The maximum size of a part's content. One such part fits in a 1200-byte heartbeat together with the other fields. */
export const PART_MAX_BYTES = 900;

const HEADER_LENGTH = 3;

/** Returns the number of bytes that the part takes in a heartbeat, including its header. */
export function encodedPartLength({ bytes }: HeartbeatPart): number {
  return HEADER_LENGTH + bytes.length;
}

/** Writes the parts at the offset `from`, and returns the offset after them. */
export function writeHeartbeatParts(plain: Uint8Array, from: number, parts: readonly HeartbeatPart[]): number {
  let at = from;
  for (const { kind, bytes } of parts) {
    plain[at++] = kind;
    at = putNumber(plain, at, bytes.length, 2);
    plain.set(bytes, at);
    at += bytes.length;
  }
  return at;
}

/** Reads all parts from the offset `from` to the end. Returns null if the last part is truncated. */
export function readHeartbeatParts(plain: Uint8Array, from: number): HeartbeatPart[] | null {
  const parts: HeartbeatPart[] = [];
  for (let at = from; at < plain.length;) {
    if (at + HEADER_LENGTH > plain.length) return null;
    const kind = plain[at]!;
    const length = numberAt(plain, at + 1, 2);
    at += HEADER_LENGTH;
    if (at + length > plain.length) return null;
    parts.push({ kind, bytes: plain.subarray(at, at + length) });
    at += length;
  }
  return parts;
}
