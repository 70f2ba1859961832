/**
 * Holds several cluster keys at once, each identified by its ID. A message is authenticated or encrypted with one key,
 * and only that key can verify or decrypt it.
 */

import type { Cipher, KeyId, HmacFunction } from '../src/core/wire/crypto.js';
import type { KeyedCipher } from './cipher.js';

export interface KeyCrypto {
  seal: (bytes: Uint8Array) => Uint8Array;
  cipher: KeyedCipher;
}

export class Keyring {
  readonly #cryptoByKey = new Map<KeyId, KeyCrypto>();

  readonly seal: HmacFunction = (bytes, key) => this.#cryptoFor(key).seal(bytes);

  readonly cipher: Cipher = {
    seal: (channel, counter, plain, associated, key) =>
      this.#cryptoFor(key).cipher.seal(channel, counter, plain, associated),
    open: (channel, counter, sealed, associated, key) =>
      this.#cryptoFor(key).cipher.open(channel, counter, sealed, associated),
  };

  /** Adds a key, unless the keyring already has it. */
  add(key: KeyId, make: () => KeyCrypto): void {
    if (!this.#cryptoByKey.has(key)) this.#cryptoByKey.set(key, make());
  }

  /** Removes every key that is not listed, so that only the listed key IDs can be selected afterward. */
  keepOnly(keys: readonly KeyId[]): void {
    for (const key of [...this.#cryptoByKey.keys()]) if (!keys.includes(key)) this.#cryptoByKey.delete(key);
  }

  get size(): number {
    return this.#cryptoByKey.size;
  }

  #cryptoFor(key: KeyId): KeyCrypto {
    const pair = this.#cryptoByKey.get(key);
    if (pair === undefined) throw new RangeError(`there is no key ${key}`);
    return pair;
  }
}
