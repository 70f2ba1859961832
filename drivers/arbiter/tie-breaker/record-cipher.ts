/**
 * Encrypts the arbiter's record with AES-256-GCM, under a key that the tie-breaker does not have. The tie-breaker can
 * therefore neither read nor forge cluster state. During a key rotation, the value holds one copy for each cluster key,
 * because another node may have only one of them.
 */

import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { Register } from './protocol.js';

const IV_BYTES = 12;
const TAG_BYTES = 16;

const recordKey = (clusterKey: Uint8Array, cluster: string): Buffer =>
  createHmac('sha256', clusterKey).update(`baton tie-breaker record 1\n${cluster}`).digest();

/** Returns the register's value. It is bound to `version`, and cannot be decrypted under another one. */
export function encryptRecord(cluster: string, keys: readonly Uint8Array[], version: string, text: string): string {
  const compressed = deflateRawSync(text);
  const copies = keys.map((key) => {
    const iv = randomBytes(IV_BYTES);
    const cipher = createCipheriv('aes-256-gcm', recordKey(key, cluster), iv).setAAD(Buffer.from(version));
    const encrypted = Buffer.concat([cipher.update(compressed), cipher.final()]);
    return Buffer.concat([iv, cipher.getAuthTag(), encrypted]).toString('base64');
  });
  return copies.join(' ');
}

/** Returns null if the register holds no copy that was encrypted with this cluster key. */
export function decryptRecord(cluster: string, key: Uint8Array, { version, value }: Register): string | null {
  for (const copy of value?.split(' ', 2) ?? []) {
    const bytes = Buffer.from(copy, 'base64');
    try {
      const iv = bytes.subarray(0, IV_BYTES);
      const decipher = createDecipheriv('aes-256-gcm', recordKey(key, cluster), iv, { authTagLength: TAG_BYTES });
      decipher.setAAD(Buffer.from(version)).setAuthTag(bytes.subarray(IV_BYTES, IV_BYTES + TAG_BYTES));
      const compressed = Buffer.concat([decipher.update(bytes.subarray(IV_BYTES + TAG_BYTES)), decipher.final()]);
      return inflateRawSync(compressed).toString();
    } catch {
      // This copy was encrypted with another key, or has been altered.
    }
  }
  return null;
}
