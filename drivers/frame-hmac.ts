/**
 * Authenticates poll frames with HMAC-SHA-256 under the cluster key, truncated to the first 16 bytes (RFC 2104 section
 * 5).
 */

import { hmac } from './linux/native/crypto.js';

const TAG_LENGTH = 16;

export function createFrameHmac(key: Uint8Array): (bytes: Uint8Array) => Uint8Array {
  return (bytes) => hmac(key, bytes, TAG_LENGTH);
}
