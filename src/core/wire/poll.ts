/**
 * Encodes and decodes the poll frame, which the NICs on a layer 2 network exchange to test connectivity. The columns
 * are offset, field and length in bytes. All numbers are big-endian.
 *
 *    0  destination, source, EtherType 0x88B5                        14
 *   14  version 1 · kind 1 · flags 1 · first byte of the key ID       4
 *   18  length of everything from offset 14 to the end of the HMAC    2
 *   20  cluster tag (FNV-1a of the cluster's name)                    4
 *   24  incarnation of the sender's daemon                            8
 *   32  sequence of the sending NIC, higher in every frame            6
 *   38  round of the sending NIC, incremented per multicast frame     4
 *   42  sender: node, NIC, network                                    3 strings
 *    .  keys, if the sender has several: count 1, each ID 4
 *    .  sessions: count 1, each node string · incarnation 8 · highest sequence received from it 6
 *    .  rows: count 1, each NIC string · target 1 · loss 2 · count 1, each node index 1 · NIC string · agoMs 2
 *    .  HMAC over everything before it                               16
 *
 * A string is a length byte followed by that many bytes of Latin-1. Node index 0 is the sender's own node, and index i
 * is its i-th session. Padding follows the HMAC and carries no data.
 */

import type { KeyId, HmacFunction } from './crypto.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_MEMBER_POLL, ETHERTYPE_POLL } from './ethernet.js';
import { FieldReader, FieldWriter } from './fields.js';
import { keyHintByte, KEY_ID_LENGTH } from './key-report.js';
import { allocateFromSlab } from './octet.js';
import {
  POLL_KINDS,
  PING_TARGET_STATES,
  type ConnectivityRow,
  type PollFrame,
  type PollSession,
} from './poll-content.js';
import { selectSessionsForFrame } from './poll-rotation.js';

/**
 * The destination of poll frames: a locally administered multicast address (IEEE 802 section 8.4) whose last five bytes
 * are "baton" in ASCII. Bridges forward it.
 */
export const POLL_MULTICAST_MAC = '03:62:61:74:6f:6e';
export const POLL_VERSION = 1;
export const MEMBER_POLL_VERSION = 3;
export const POLL_LENGTH_MAX = 1400;
export const POLL_HMAC_LENGTH = 16;

/** The `agoMs` value for a NIC from which no frame was ever received, or none within the range of the field. */
export const AGE_NO_FRAME_RECEIVED = 0xffff;

const FIXED_LENGTH = 42;
/** The length of the shortest valid frame, which has three empty strings, three counts and the HMAC. */
const LENGTH_MIN = FIXED_LENGTH + 3 + 3 + POLL_HMAC_LENGTH;
const FLAG_ASKS = 1;
const FLAG_POLLER = 2;
const FLAG_SETTLED = 4;
const FLAG_TAKES_PROBES = 8;
const FLAG_NEWCOMER = 16;
const FLAG_SERVING = 32;
const FLAG_RECEIVES_NOTHING = 64;
const FLAG_CUT_OFF = 128;

export type PollDropReason =
  | 'poll-short'
  | 'poll-type'
  | 'poll-version'
  | 'poll-length'
  | 'poll-cluster'
  | 'poll-key'
  | 'poll-seal'
  | 'poll-malformed';

/**
 * Returns the 32-bit FNV-1a hash of the cluster's name. It lets a receiver drop other clusters' frames before computing
 * the HMAC.
 */
export function clusterNameHash(cluster: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < cluster.length; i++) hash = Math.imul(hash ^ (cluster.charCodeAt(i) & 0xff), 0x01000193);
  return hash >>> 0;
}

/**
 * Encodes a complete poll frame, including its Ethernet header. Connectivity entries that do not fit are dropped from
 * the end of the last row, so the sending NIC's own row is truncated last. If the list of peers and that row alone are
 * too large, successive frames list different peers. `poll.keys` must be the key report for `key`.
 */
export function encodePoll(
  poll: PollFrame,
  cluster: string,
  destination: string,
  source: string,
  hmac: HmacFunction,
  key: KeyId,
): Uint8Array {
  const writer = beginFrame(POLL_VERSION, cluster, destination, source, key);
  const { keys } = poll;
  writer.bytes[15] = POLL_KINDS.indexOf(poll.kind);
  writer.bytes[16] =
    (poll.asks ? FLAG_ASKS : 0) |
    (poll.poller ? FLAG_POLLER : 0) |
    (keys.settled ? FLAG_SETTLED : 0) |
    (poll.takesProbes ? FLAG_TAKES_PROBES : 0) |
    (poll.presence?.isNewcomer ? FLAG_NEWCOMER : 0) |
    (poll.presence?.isServing ? FLAG_SERVING : 0) |
    (poll.presence?.receivesNothing ? FLAG_RECEIVES_NOTHING : 0) |
    (poll.presence?.isCutOff ? FLAG_CUT_OFF : 0);
  writer.incarnation(poll.incarnation);
  writer.number(poll.sequence, 6);
  writer.number(poll.round, 4);
  writer.text(poll.node);
  writer.text(poll.nic);
  writer.text(poll.net);
  const known = keys.known.length > 1 ? keys.known : [];
  writer.number(known.length, 1);
  for (const key of known) writer.hex(key, KEY_ID_LENGTH, 2);
  const sessions = selectSessionsForFrame(poll, writer.room);
  writer.number(sessions.length, 1);
  for (const session of sessions) {
    writer.text(session.node);
    writer.incarnation(session.incarnation);
    writer.number(session.heard, 6);
  }
  writeRows(writer, poll, sessions);
  return sealFrame(writer, hmac, key);
}

function etherTypeOf(version: number): number {
  return version === MEMBER_POLL_VERSION ? ETHERTYPE_MEMBER_POLL : ETHERTYPE_POLL;
}

/** Writes the first 24 bytes, which poll frames, member polls and link probes share. */
export function beginFrame(
  version: number,
  cluster: string,
  destination: string,
  source: string,
  key: KeyId,
): FieldWriter {
  const writer = new FieldWriter(POLL_LENGTH_MAX - POLL_HMAC_LENGTH);
  writer.hex(destination, 6, 3);
  writer.hex(source, 6, 3);
  writer.number(etherTypeOf(version), 2);
  writer.number(version, 1);
  writer.number(0, 2);
  writer.number(keyHintByte(key), 1);
  writer.number(0, 2);
  writer.number(clusterNameHash(cluster), 4);
  return writer;
}

/** Completes a frame with its length and HMAC, and pads it with zeros to `paddedLength`. */
export function sealFrame(writer: FieldWriter, hmac: HmacFunction, key: KeyId, paddedLength = 0): Uint8Array {
  const length = writer.at + POLL_HMAC_LENGTH - ETHERNET_HEADER_LENGTH;
  writer.bytes[18] = length >> 8;
  writer.bytes[19] = length & 0xff;
  writer.bytes.set(hmac(writer.bytes.subarray(0, writer.at), key), writer.at);
  const end = writer.at + POLL_HMAC_LENGTH;
  const bytes = paddedLength > end ? new Uint8Array(paddedLength) : allocateFromSlab(end);
  bytes.set(writer.bytes.subarray(0, end));
  return bytes;
}

function writeRows(writer: FieldWriter, poll: PollFrame, sessions: PollSession[]): void {
  const countAt = writer.at++;
  let rows = 0;
  for (const row of poll.rows) {
    if (writer.room < row.nic.length + 5 || rows === 255) break;
    rows++;
    writer.text(row.nic);
    writer.number(PING_TARGET_STATES.indexOf(row.target), 1);
    writer.number(row.lossPermille, 2);
    const entriesAt = writer.at++;
    let entries = 0;
    for (const entry of row.heard) {
      const node = entry.node === poll.node ? 0 : sessionIndex(sessions, entry.node) + 1;
      if (node === 0 && entry.node !== poll.node) continue;
      if (writer.room < entry.nic.length + 4 || entries === 255) break;
      entries++;
      writer.number(node, 1);
      writer.text(entry.nic);
      writer.number(entry.agoMs, 2);
    }
    writer.bytes[entriesAt] = entries;
  }
  writer.bytes[countAt] = rows;
}

/**
 * Returns the node's index in the frame's list of peers, or -1. The list is short, so a linear search is cheaper than
 * building an index.
 */
function sessionIndex(sessions: readonly PollSession[], node: string): number {
  for (let i = 0; i < sessions.length; i++) if (sessions[i]!.node === node) return i;
  return -1;
}

/** Decodes a poll frame that is authenticated by one of `keys`, or returns the reason to drop it. */
export function decodePoll(
  bytes: Uint8Array,
  tag: number,
  hmac: HmacFunction,
  keys: readonly KeyId[],
): PollFrame | PollDropReason {
  const opened = authenticateFrame(bytes, POLL_VERSION, tag, hmac, keys);
  return typeof opened === 'string' ? opened : readPoll(new FieldReader(bytes, 15, opened.end), opened.end, opened.key);
}

/** Returns the key that authenticates the frame and the offset of its HMAC. The cheap checks run before the HMAC. */
export function authenticateFrame(
  bytes: Uint8Array,
  version: number,
  tag: number,
  hmac: HmacFunction,
  keys: readonly KeyId[],
): { key: KeyId; end: number } | PollDropReason {
  if (bytes.length < LENGTH_MIN) return 'poll-short';
  const word = (at: number): number => (bytes[at]! << 8) | bytes[at + 1]!;
  if (word(12) !== etherTypeOf(version)) return 'poll-type';
  if (bytes[14] !== version) return 'poll-version';
  const end = ETHERNET_HEADER_LENGTH + word(18) - POLL_HMAC_LENGTH;
  if (end + POLL_HMAC_LENGTH > Math.min(bytes.length, POLL_LENGTH_MAX) || end + POLL_HMAC_LENGTH < LENGTH_MIN) {
    return 'poll-length';
  }
  if (((word(20) << 16) | word(22)) >>> 0 !== tag) return 'poll-cluster';
  if (bytes.length > POLL_LENGTH_MAX && !isAllZero(bytes, end + POLL_HMAC_LENGTH)) return 'poll-malformed';
  const named = keys.filter((key) => keyHintByte(key) === bytes[17]);
  if (named.length === 0) return 'poll-key';
  const sealed = bytes.subarray(0, end);
  const key = named.find((key) => constantTimeEqual(hmac(sealed, key), bytes.subarray(end, end + POLL_HMAC_LENGTH)));
  return key === undefined ? 'poll-seal' : { key, end };
}

/**
 * Returns whether all bytes from `from` on are zero. The HMAC does not cover the padding, so this verifies that a large
 * test frame arrived intact.
 */
function isAllZero(bytes: Uint8Array, from: number): boolean {
  for (let i = from; i < bytes.length; i++) if (bytes[i] !== 0) return false;
  return true;
}

/**
 * Returns the NIC that the frame names as its sender, or null if it names a different node. The frame is not
 * authenticated.
 */
export function readClaimedSenderNic(bytes: Uint8Array, node: string): string | null {
  if (bytes[FIXED_LENGTH] !== node.length) return null;
  for (let i = 0; i < node.length; i++) if (bytes[FIXED_LENGTH + 1 + i] !== node.charCodeAt(i)) return null;
  return new FieldReader(bytes, FIXED_LENGTH + 1 + node.length, bytes.length).text();
}

function readPoll(reader: FieldReader, end: number, key: KeyId): PollFrame | PollDropReason {
  const kind = reader.word(POLL_KINDS);
  const flags = reader.number(1);
  reader.at = 24;
  const poll: PollFrame = {
    kind,
    asks: (flags & FLAG_ASKS) !== 0,
    poller: (flags & FLAG_POLLER) !== 0,
    ...((flags & FLAG_TAKES_PROBES) !== 0 && { takesProbes: true }),
    incarnation: reader.incarnation(),
    sequence: reader.number(6),
    round: reader.number(4),
    node: reader.text(),
    nic: reader.text(),
    net: reader.text(),
    keys: { sealedWith: key, known: [], settled: (flags & FLAG_SETTLED) !== 0 },
    sessions: [],
    rows: [],
  };
  if ((flags & (FLAG_NEWCOMER | FLAG_SERVING | FLAG_RECEIVES_NOTHING | FLAG_CUT_OFF)) !== 0) {
    poll.presence = {
      isNewcomer: (flags & FLAG_NEWCOMER) !== 0,
      isServing: (flags & FLAG_SERVING) !== 0,
      ...((flags & FLAG_RECEIVES_NOTHING) !== 0 && { receivesNothing: true }),
      ...((flags & FLAG_CUT_OFF) !== 0 && { isCutOff: true }),
    };
  }
  for (let left = reader.number(1); left > 0 && !reader.broken; left--) poll.keys.known.push(reader.keyId());
  if (poll.keys.known.length === 0) poll.keys.known.push(key);
  for (let left = reader.number(1); left > 0 && !reader.broken; left--) {
    poll.sessions.push({ node: reader.text(), incarnation: reader.incarnation(), heard: reader.number(6) });
  }
  for (let left = reader.number(1); left > 0 && !reader.broken; left--) poll.rows.push(readRow(reader, poll));
  return reader.broken || reader.at !== end ? 'poll-malformed' : poll;
}

function readRow(reader: FieldReader, poll: PollFrame): ConnectivityRow {
  const row: ConnectivityRow = {
    nic: reader.text(),
    target: reader.word(PING_TARGET_STATES),
    lossPermille: reader.number(2),
    heard: [],
  };
  for (let left = reader.number(1); left > 0 && !reader.broken; left--) {
    const index = reader.number(1);
    const node = index === 0 ? poll.node : poll.sessions[index - 1]?.node;
    if (node === undefined) reader.broken = true;
    row.heard.push({ node: node ?? '', nic: reader.text(), agoMs: reader.number(2) });
  }
  return row;
}

/** Compares two byte arrays in constant time. */
function constantTimeEqual(a: Uint8Array, b: Uint8Array): boolean {
  let difference = a.length ^ b.length;
  for (let i = 0; i < b.length; i++) difference |= (a[i] ?? 0) ^ b[i]!;
  return difference === 0;
}
