/** TypeScript interface of `crypto.c`: what engine and hands use instead of `node:crypto`, which they then need not load. */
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

/** Sums are written here and copied out, since a small array gets memory of its own once C has seen it. */
const sum = new Uint8Array(SUM_LENGTH);

export function sha256(bytes: Uint8Array): Uint8Array {
  native.sha256(bytes, sum);
  return sum.slice();
}

/** HMAC-SHA-256 (RFC 2104), its first `length` bytes. Throws EINVAL for an empty key. */
export function hmac(key: Uint8Array, bytes: Uint8Array, length = SUM_LENGTH): Uint8Array {
  native.hmac(key, bytes, sum);
  return sum.slice(0, length);
}

/** AES-256-GCM: the ciphertext, and behind it a tag of 16 bytes. Throws EINVAL unless the key has 32 bytes and the nonce 12. */
export function encrypt(key: Uint8Array, nonce: Uint8Array, associated: Uint8Array, plain: Uint8Array): Uint8Array {
  const sealed = new Uint8Array(plain.length + TAG_LENGTH);
  native.encrypt(key, nonce, associated, plain, sealed);
  return sealed;
}

/** Null: `encrypt` did not make that from these three. Throws as `encrypt`. */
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

/** From the kernel; 256 at most. */
export function randomBytes(length: number): Buffer {
  const bytes = Buffer.alloc(length);
  addon.fillRandomly(bytes);
  return bytes;
}
