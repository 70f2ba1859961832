/**
 * Encodes a configuration text for transfer to another node, deflated and encrypted with the cluster key. Heartbeats
 * are already encrypted, but their contents appear in flight recordings, and the text may contain passwords.
 *
 *   salt (16 bytes) · AES-256-GCM of the deflated text, with a key derived from that salt
 */

import { randomBytes } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { createCipher } from './cipher.js';

const SALT_LENGTH = 16;
/** This limit on the inflated text is larger than any valid configuration file. */
const TEXT_MAX = 16 << 20;
const NO_ASSOCIATED_DATA = new Uint8Array();

const channelForSalt = (salt: Buffer): string => `file/1/${salt.toString('hex')}`;

/**
 * Compresses and encrypts the text with the first key in the key file, which during a rotation is the older key that
 * all nodes have. Each character of the result is one byte.
 */
export function encryptConfigText(text: string, keys: readonly Uint8Array[]): string {
  const salt = randomBytes(SALT_LENGTH);
  const sealed = createCipher(keys[0]!).seal(channelForSalt(salt), 0, deflateRawSync(text), NO_ASSOCIATED_DATA);
  return Buffer.concat([salt, sealed]).toString('latin1');
}

/** Decrypts and inflates a payload. Returns null if it is damaged or was encrypted with none of these keys. */
export function decryptConfigText(payload: string, keys: readonly Uint8Array[]): string | null {
  const bytes = Buffer.from(payload, 'latin1');
  for (const key of keys) {
    const plain = createCipher(key).open(
      channelForSalt(bytes.subarray(0, SALT_LENGTH)),
      0,
      bytes.subarray(SALT_LENGTH),
      NO_ASSOCIATED_DATA,
    );
    try {
      if (plain !== null) return inflateRawSync(plain, { maxOutputLength: TEXT_MAX }).toString();
    } catch {
      return null;
    }
  }
  return null;
}
