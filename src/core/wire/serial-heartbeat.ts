/**
 * Encodes the compact form of the heartbeat for a serial line between two nodes. It has no node names, because the line
 * itself identifies both ends. The columns are offset, field and length in bytes. All numbers are big-endian.
 *
 *    0  0x73 · version 1                                               2   ┐
 *    2  incarnation of the sender's daemon                             8   │ cleartext, authenticated
 *   10  sequence, incremented for each heartbeat to that receiver      6   ┘
 *    .  encrypted:
 *         0  first quarter of the configuration file's digest          8
 *         8  flags: asks 1, left 2, rerouted 4, fields 8, 16, 32       1
 *         .  the receiver's incarnation that is accepted               8 if flag 8
 *         .  another incarnation that the receiver claims              8 if flag 16
 *         .  last sequence received on the line 6, its age in ms 2       if flag 32
 *         .  parts to the end: each kind 1 · length 2 · bytes
 *         .  AES-256-GCM tag                                          16
 *
 * The sequence number is the same as in the copies of this heartbeat on the other paths, but the line has its own key.
 */

import type { Cipher, KeyId } from './crypto.js';
import { HEARTBEAT_ECHO_AGE_MAX_MS, type Heartbeat, type HeartbeatChannel } from './heartbeat.js';
import { hexAt, numberAt, putHex, putNumber } from './octet.js';
import { encodedPartLength, writeHeartbeatParts, readHeartbeatParts } from './part.js';

export const SERIAL_HEARTBEAT_VERSION = 1;

const MAGIC = 0x73;
const TAG_LENGTH = 16;
const HEADER_LENGTH = 16;
const DIGEST_LENGTH = 8;
const FLAGS_AT = DIGEST_LENGTH;
const FIXED_LENGTH = DIGEST_LENGTH + 1;

const FLAG_ASKS = 1;
const FLAG_LEFT = 2;
const FLAG_REROUTED = 4;
const FLAG_ACCEPTED = 8;
const FLAG_CLAIMED = 16;
const FLAG_ECHO = 32;

export type SerialHeartbeatDropReason = 'serial-short' | 'serial-magic' | 'serial-version';

/** Returns the string from which the cipher derives the serial line's key (the `info` of RFC 5869). */
export function serialKeyDerivationInfo({
  cluster,
  source,
  destination,
  incarnation,
}: Omit<HeartbeatChannel, 'net'>): string {
  return `serial/${SERIAL_HEARTBEAT_VERSION}/${cluster}/${source}/${destination}/${incarnation}`;
}

/** Returns the length of the message that `encryptSerialHeartbeat` produces. */
export function serialHeartbeatLength(heartbeat: Heartbeat): number {
  const optional = (heartbeat.accepted ? 8 : 0) + (heartbeat.claimed ? 8 : 0) + (heartbeat.echo.sequence > 0 ? 8 : 0);
  return heartbeat.parts.reduce(
    (sum, part) => sum + encodedPartLength(part),
    HEADER_LENGTH + FIXED_LENGTH + optional + TAG_LENGTH,
  );
}

/**
 * Encodes and encrypts a heartbeat for the serial line. Only half of its `digest` is sent. `text` is the result of
 * `serialKeyDerivationInfo`.
 */
export function encryptSerialHeartbeat(
  incarnation: string,
  text: string,
  sequence: number,
  heartbeat: Heartbeat,
  cipher: Cipher,
  key: KeyId,
): Uint8Array {
  const header = new Uint8Array(HEADER_LENGTH);
  let at = putNumber(header, 0, MAGIC * 256 + SERIAL_HEARTBEAT_VERSION, 2);
  at = putHex(header, at, incarnation, 8);
  putNumber(header, at, sequence, 6);
  const sealed = cipher.seal(text, sequence, encode(heartbeat), header, key);
  const bytes = new Uint8Array(HEADER_LENGTH + sealed.length);
  bytes.set(header);
  bytes.set(sealed, HEADER_LENGTH);
  return bytes;
}

function encode(heartbeat: Heartbeat): Uint8Array {
  const plain = new Uint8Array(serialHeartbeatLength(heartbeat) - HEADER_LENGTH - TAG_LENGTH);
  putHex(plain, 0, heartbeat.digest, DIGEST_LENGTH);
  plain[FLAGS_AT] =
    (heartbeat.asks ? FLAG_ASKS : 0) |
    (heartbeat.left ? FLAG_LEFT : 0) |
    (heartbeat.rerouted ? FLAG_REROUTED : 0) |
    (heartbeat.accepted ? FLAG_ACCEPTED : 0) |
    (heartbeat.claimed ? FLAG_CLAIMED : 0) |
    (heartbeat.echo.sequence > 0 ? FLAG_ECHO : 0);
  let at = FIXED_LENGTH;
  if (heartbeat.accepted) at = putHex(plain, at, heartbeat.accepted, 8);
  if (heartbeat.claimed) at = putHex(plain, at, heartbeat.claimed, 8);
  if (heartbeat.echo.sequence > 0) {
    at = putNumber(plain, at, heartbeat.echo.sequence, 6);
    at = putNumber(plain, at, Math.max(0, Math.min(HEARTBEAT_ECHO_AGE_MAX_MS, Math.round(heartbeat.echo.agoMs))), 2);
  }
  writeHeartbeatParts(plain, at, heartbeat.parts);
  return plain;
}

/** Runs the checks that need no key. Returns the reason to drop the message, or null. */
export function validateSerialHeartbeat(bytes: Uint8Array): SerialHeartbeatDropReason | null {
  if (bytes.length < HEADER_LENGTH + FIXED_LENGTH + TAG_LENGTH) return 'serial-short';
  if (bytes[0] !== MAGIC) return 'serial-magic';
  return bytes[1] === SERIAL_HEARTBEAT_VERSION ? null : 'serial-version';
}

/** Reads the ID of the sender's daemon run from the header without verifying it. */
export function readSerialIncarnation(bytes: Uint8Array): string {
  return hexAt(bytes, 2, 8);
}

/** Reads the sequence number from the header without verifying it. */
export function readSerialSequence(bytes: Uint8Array): number {
  return numberAt(bytes, 10, 6);
}

/**
 * Decrypts a message that passed `validateSerialHeartbeat`. Returns null if it was not encrypted with this channel's
 * key.
 */
export function decryptSerialHeartbeat(bytes: Uint8Array, text: string, cipher: Cipher, key: KeyId): Uint8Array | null {
  const header = bytes.subarray(0, HEADER_LENGTH);
  return cipher.open(text, readSerialSequence(bytes), bytes.subarray(HEADER_LENGTH), header, key);
}

/**
 * Decodes a decrypted serial heartbeat, whose `digest` is only the first quarter of the file's digest. Returns null if
 * it is malformed.
 */
export function decodeSerialHeartbeat(plain: Uint8Array): Heartbeat | null {
  if (plain.length < FIXED_LENGTH) return null;
  const flags = plain[FLAGS_AT]!;
  let at = FIXED_LENGTH;
  const nextFieldOffset = (flag: number): number => {
    const start = at;
    if ((flags & flag) !== 0) at += 8;
    return start;
  };
  const [acceptedAt, claimedAt, echoAt] = [
    nextFieldOffset(FLAG_ACCEPTED),
    nextFieldOffset(FLAG_CLAIMED),
    nextFieldOffset(FLAG_ECHO),
  ];
  if (at > plain.length || flags >= 2 * FLAG_ECHO) return null;
  const parts = readHeartbeatParts(plain, at);
  if (parts === null) return null;
  const hasEcho = (flags & FLAG_ECHO) !== 0;
  return {
    digest: hexAt(plain, 0, DIGEST_LENGTH),
    asks: (flags & FLAG_ASKS) !== 0,
    left: (flags & FLAG_LEFT) !== 0,
    rerouted: (flags & FLAG_REROUTED) !== 0,
    accepted: (flags & FLAG_ACCEPTED) !== 0 ? hexAt(plain, acceptedAt, 8) : '',
    claimed: (flags & FLAG_CLAIMED) !== 0 ? hexAt(plain, claimedAt, 8) : '',
    echo: hasEcho
      ? { sequence: numberAt(plain, echoAt, 6), agoMs: numberAt(plain, echoAt + 6, 2) }
      : { sequence: 0, agoMs: 0 },
    parts,
  };
}
