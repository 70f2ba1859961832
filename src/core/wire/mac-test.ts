/**
 * Encodes the messages that test whether the network forwards frames from a MAC address that belongs to no NIC. The
 * active node sends such a frame and queries its peers (part `macTest`). They reply with the MACs that they saw (part
 * `heard`), or with an empty list if they saw none:
 *
 *   token(4) n(1) [mac(6)]…
 */

import { MAC_LENGTH, readMac, writeMac } from './mac.js';
import { numberAt, putNumber } from './octet.js';

export interface MacTestMessage {
  /** The ID that the requester chose for this test. It is below 2^32. */
  token: number;
  macs: string[];
}

export const MAX_MACS_PER_TEST_MESSAGE = 8;
const HEADER_LENGTH = 5;

/**
 * Encodes a MAC test message. Throws a RangeError for more than `MAX_MACS_PER_TEST_MESSAGE` addresses, which indicates a bug in
 * the caller.
 */
export function encodeMacTest({ token, macs }: MacTestMessage): Uint8Array {
  if (macs.length > MAX_MACS_PER_TEST_MESSAGE) {
    throw new RangeError(`${macs.length} MAC addresses are too many for one test`);
  }
  const bytes = new Uint8Array(HEADER_LENGTH + macs.length * MAC_LENGTH);
  bytes[putNumber(bytes, 0, token, 4)] = macs.length;
  macs.forEach((mac, i) => writeMac(bytes, HEADER_LENGTH + i * MAC_LENGTH, mac));
  return bytes;
}

/** Decodes a MAC test message. Returns null if it is malformed. */
export function decodeMacTest(bytes: Uint8Array): MacTestMessage | null {
  const count = bytes[HEADER_LENGTH - 1];
  if (count === undefined || count > MAX_MACS_PER_TEST_MESSAGE || bytes.length !== HEADER_LENGTH + count * MAC_LENGTH) {
    return null;
  }
  const macs = Array.from({ length: count }, (_, i) => readMac(bytes, HEADER_LENGTH + i * MAC_LENGTH));
  return { token: numberAt(bytes, 0, 4), macs };
}
