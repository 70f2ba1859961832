/**
 * Simulates a node's key file and the keyring that authenticates and encrypts with its keys. Keys are represented by
 * numbers.
 */

import type { KeyId } from '../../../src/core/wire/crypto.js';
import { Keyring } from '../../keyring.js';
import { createInsecureCipher, createInsecureAuthenticator } from './plain-cipher.js';

export class SimulatedKeys {
  readonly ring = new Keyring();
  /** The keys in the file, with the newest last. */
  #keys: readonly number[] = [];

  constructor(key: number) {
    this.put([key]);
  }

  get keys(): readonly number[] {
    return this.#keys;
  }

  get ids(): KeyId[] {
    return this.#keys.map(idOf);
  }

  /** Loads the keys in the file into the keyring and drops all others, as a starting daemon does. */
  reloadKeys(): void {
    this.put(this.#keys);
    this.ring.keepOnly(this.ids);
  }

  put(keys: readonly number[]): void {
    this.#keys = keys;
    for (const key of keys) {
      this.ring.add(idOf(key), () => ({ seal: createInsecureAuthenticator(key), cipher: createInsecureCipher(key) }));
    }
  }
}

/** Derives a key's ID so that the IDs of consecutive keys also differ in their first byte. */
function idOf(key: number): KeyId {
  return (Math.imul(key, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0');
}
