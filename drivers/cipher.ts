/** AES-256-GCM over heartbeats (NIST SP 800-38D), each channel under a key of its own by HKDF-SHA-256 (RFC 5869). */
import { decrypt, encrypt, hmac } from './linux/crypto.js';

const SALT = Buffer.from('baton');
const NONCE_LENGTH = 12;
/** Two a path, 1920 on 16 nodes with 64 nets. A restarted peer is a new channel; the oldest is forgotten. */
const CHANNELS_MAX = 10_000;

/** As `Cipher`, under one key. */
export interface KeyedCipher {
  seal(channel: string, counter: number, plain: Uint8Array, associated: Uint8Array): Uint8Array;
  open(channel: string, counter: number, sealed: Uint8Array, associated: Uint8Array): Uint8Array | null;
}

export function cipherWith(key: Uint8Array): KeyedCipher {
  // The two steps of RFC 5869 section 2, for a key of one block.
  const extracted = hmac(SALT, key);
  const keys = new Map<string, Uint8Array>();
  const keyOf = (channel: string): Uint8Array => keys.get(channel) ?? hmac(extracted, Buffer.from(`${channel}\x01`));
  // Only a channel that was spoken on: whoever makes up incarnations drives none out.
  const keep = (channel: string, key: Uint8Array): void => {
    if (keys.has(channel)) return;
    if (keys.size >= CHANNELS_MAX) keys.delete(keys.keys().next().value!);
    keys.set(channel, key);
  };
  return {
    seal(channel, counter, plain, associated) {
      const key = keyOf(channel);
      keep(channel, key);
      return encrypt(key, nonceOf(counter), associated, plain);
    },
    open(channel, counter, sealed, associated) {
      const key = keyOf(channel);
      const plain = decrypt(key, nonceOf(counter), associated, sealed);
      if (plain !== null) keep(channel, key);
      return plain;
    },
  };
}

const nonce = Buffer.alloc(NONCE_LENGTH);

/** Good until the next call. */
function nonceOf(counter: number): Uint8Array {
  nonce.writeUIntBE(counter, NONCE_LENGTH - 6, 6);
  return nonce;
}
