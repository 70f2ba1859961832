/**
 * The text of a cluster file on its way to another node: deflated, and sealed under the cluster key. Heartbeats are sealed anyway, but
 * what they say stands in flight recordings, and the text may hold passwords.
 *
 *   salt 16 · AES-256-GCM of the deflated text, under a key derived for that salt
 */
import { randomBytes } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { cipherWith } from '../../drivers/cipher.js';

const SALT_LENGTH = 16;
/** More than a cluster file may have. */
const TEXT_MAX = 16 << 20;
const NOTHING = new Uint8Array();

const channelOf = (salt: Buffer): string => `file/1/${salt.toString('hex')}`;

/** `keys`: as in the key file. During a rotation the older one is the one that all have. One character of the result is one byte. */
export function pack(text: string, keys: readonly Uint8Array[]): string {
  const salt = randomBytes(SALT_LENGTH);
  const sealed = cipherWith(keys[0]!).seal(channelOf(salt), 0, deflateRawSync(text), NOTHING);
  return Buffer.concat([salt, sealed]).toString('latin1');
}

/** Null: damaged, or sealed under none of these keys. */
export function unpack(parcel: string, keys: readonly Uint8Array[]): string | null {
  const bytes = Buffer.from(parcel, 'latin1');
  for (const key of keys) {
    const plain = cipherWith(key).open(
      channelOf(bytes.subarray(0, SALT_LENGTH)),
      0,
      bytes.subarray(SALT_LENGTH),
      NOTHING,
    );
    try {
      if (plain !== null) return inflateRawSync(plain, { maxOutputLength: TEXT_MAX }).toString();
    } catch {
      return null;
    }
  }
  return null;
}
