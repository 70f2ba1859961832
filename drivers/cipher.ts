/**
 * Encrypts heartbeats with AES-256-GCM (NIST SP 800-38D). Each channel has its own key, derived with HKDF-SHA-256 (RFC
 * 5869).
 */

import { decrypt, encrypt, hmac } from './linux/native/crypto.js';

const SALT = Buffer.from('baton');
const NONCE_LENGTH = 12;
/**
 * The maximum number of cached channel keys, beyond which the oldest is evicted. A channel is one direction of a
 * heartbeat path, so 16 nodes with 64 networks need 1920. A restarted peer uses new channels.
 */
const CHANNELS_MAX = 10_000;

/** A `Cipher` that is bound to one cluster key. */
export interface KeyedCipher {
  seal(channel: string, counter: number, plain: Uint8Array, associated: Uint8Array): Uint8Array;
  open(channel: string, counter: number, sealed: Uint8Array, associated: Uint8Array): Uint8Array | null;
}

export function createCipher(key: Uint8Array): KeyedCipher {
  // These are the extract and expand steps of RFC 5869 section 2, for an output key of one hash block.
  const extracted = hmac(SALT, key);
  const keys = new Map<string, Uint8Array>();
  const channelKey = (channel: string): Uint8Array =>
    keys.get(channel) ?? hmac(extracted, Buffer.from(`${channel}\x01`));
  // Caches a channel's derived key. This happens only after the key has been used successfully, so that packets with
  // forged incarnation numbers (which identify a peer's run) cannot evict other keys.
  const cacheKey = (channel: string, key: Uint8Array): void => {
    if (keys.has(channel)) return;
    if (keys.size >= CHANNELS_MAX) keys.delete(keys.keys().next().value!);
    keys.set(channel, key);
  };
  return {
    seal(channel, counter, plain, associated) {
      const key = channelKey(channel);
      cacheKey(channel, key);
      return encrypt(key, nonceForCounter(counter), associated, plain);
    },
    open(channel, counter, sealed, associated) {
      const key = channelKey(channel);
      const plain = decrypt(key, nonceForCounter(counter), associated, sealed);
      if (plain !== null) cacheKey(channel, key);
      return plain;
    },
  };
}

const nonce = Buffer.alloc(NONCE_LENGTH);

/** Returns the nonce for a counter, in a shared buffer that is valid only until the next call. */
function nonceForCounter(counter: number): Uint8Array {
  nonce.writeUIntBE(counter, NONCE_LENGTH - 6, 6);
  return nonce;
}
