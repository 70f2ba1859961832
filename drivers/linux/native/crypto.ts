/**
 * The TypeScript interface of `crypto.c`. The engine and the netlink worker use it instead of `node:crypto`, so that
 * they need not load that module.
 */

import { nativeAddon } from './addon.js';

type Gcm = (
  key: Uint8Array,
  nonce: Uint8Array,
  associated: Uint8Array,
  plain: Uint8Array,
  sealed: Uint8Array,
) => boolean;

interface NativeCrypto {
  sha256(bytes: Uint8Array, sum: Uint8Array): void;
  hmac(key: Uint8Array, bytes: Uint8Array, sum: Uint8Array): void;
  encrypt: Gcm;
  decrypt: Gcm;
}

const addon = nativeAddon as { openCrypto(): NativeCrypto; fillRandomly(bytes: Uint8Array): void };
const native = addon.openCrypto();

const SUM_LENGTH = 32;
const TAG_LENGTH = 16;

/**
 * Digests are written to this shared array and copied out, because a small typed array gets a separate memory
 * allocation once it is passed to C.
 */
const sum = new Uint8Array(SUM_LENGTH);

export function sha256(bytes: Uint8Array): Uint8Array {
  native.sha256(bytes, sum);
  return sum.slice();
}

/** Returns the first `length` bytes of the HMAC-SHA-256 (RFC 2104). Throws EINVAL for an empty key. */
export function hmac(key: Uint8Array, bytes: Uint8Array, length = SUM_LENGTH): Uint8Array {
  native.hmac(key, bytes, sum);
  return sum.slice(0, length);
}

/**
 * Encrypts with AES-256-GCM, and returns the ciphertext followed by a 16-byte tag. Throws EINVAL unless the key has 32
 * bytes and the nonce has 12.
 */
export function encrypt(key: Uint8Array, nonce: Uint8Array, associated: Uint8Array, plain: Uint8Array): Uint8Array {
  const sealed = new Uint8Array(plain.length + TAG_LENGTH);
  native.encrypt(key, nonce, associated, plain, sealed);
  return sealed;
}

/**
 * Decrypts the output of `encrypt`. Returns null if authentication fails for this key, nonce and associated data.
 * Throws in the same cases as `encrypt`.
 */
export function decrypt(
  key: Uint8Array,
  nonce: Uint8Array,
  associated: Uint8Array,
  sealed: Uint8Array,
): Uint8Array | null {
  if (sealed.length < TAG_LENGTH) return null;
  const plain = new Uint8Array(sealed.length - TAG_LENGTH);
  return native.decrypt(key, nonce, associated, plain, sealed) ? plain : null;
}

/** Returns up to 256 random bytes from the kernel. */
export function randomBytes(length: number): Buffer {
  const bytes = Buffer.alloc(length);
  addon.fillRandomly(bytes);
  return bytes;
}
