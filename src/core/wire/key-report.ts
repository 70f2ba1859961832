/**
 * Encodes which cluster keys a node has. Only key IDs are sent, never the keys. The first byte of the ID of the key
 * that protects a message is sent in cleartext, so that the receiver need not try other keys; this hint proves nothing.
 *
 * The heartbeat part is sent only while the sender has more than one key:
 *   0  flags                                   1
 *   1  key IDs, newest last, each              4
 */

import type { KeyId } from './crypto.js';
import { hexDigitValue, hexAt, putHex } from './octet.js';
import type { HeartbeatPart } from './part.js';

export const KEY_REPORT_PART_KIND = 4;

export const KEY_ID_LENGTH = 4;

const FLAG_SETTLED = 1;

/** The information that a message carries about its sender's cluster keys. */
export interface KeyReport {
  /** The key that authenticated this message. */
  sealedWith: KeyId;
  /** All keys that the sender accepts, including `sealedWith`. */
  known: KeyId[];
  /** Whether the sender knows that every configured node accepts its newest key. */
  settled: boolean;
}

export function keyHintByte(key: KeyId): number {
  return (hexDigitValue(key.charCodeAt(0)) << 4) | hexDigitValue(key.charCodeAt(1));
}

export function encodeKeyReport({ known, settled }: Pick<KeyReport, 'known' | 'settled'>): HeartbeatPart {
  const bytes = new Uint8Array(1 + KEY_ID_LENGTH * known.length);
  bytes[0] = settled ? FLAG_SETTLED : 0;
  known.forEach((key, i) => putHex(bytes, 1 + KEY_ID_LENGTH * i, key, KEY_ID_LENGTH));
  return { kind: KEY_REPORT_PART_KIND, bytes };
}

/** Decodes the key report of a heartbeat. Without that part, the sender has only the key that authenticated the message. */
export function decodeKeyReport(parts: readonly HeartbeatPart[], sealedWith: KeyId): KeyReport {
  const bytes = parts.find(({ kind }) => kind === KEY_REPORT_PART_KIND)?.bytes;
  if (bytes === undefined || (bytes.length - 1) % KEY_ID_LENGTH !== 0) {
    return { sealedWith, known: [sealedWith], settled: false };
  }
  const known: KeyId[] = [];
  for (let at = 1; at < bytes.length; at += KEY_ID_LENGTH) known.push(hexAt(bytes, at, KEY_ID_LENGTH));
  return { sealedWith, known, settled: (bytes[0]! & FLAG_SETTLED) !== 0 };
}
