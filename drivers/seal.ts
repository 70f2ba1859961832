/** The keyed MAC over poll frames: HMAC-SHA-256 under the cluster key, truncated to its first 16 bytes (RFC 2104 section 5). */
import { hmac } from './linux/crypto.js';

const SEAL_LENGTH = 16;

export function sealWith(key: Uint8Array): (bytes: Uint8Array) => Uint8Array {
  return (bytes) => hmac(key, bytes, SEAL_LENGTH);
}
