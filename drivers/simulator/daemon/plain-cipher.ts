/**
 * Provides a fast keyed authenticator and cipher for simulations, with no real security. The tag detects a wrong key or
 * a changed byte, counter or channel, but nothing is encrypted.
 */

import { allocateFromSlab } from '../../../src/core/wire/octet.js';
import type { KeyedCipher } from '../../cipher.js';

const TAG_LENGTH = 16;

/** Computes two 32-bit hashes in the style of FNV-1a, with different initial values and multipliers. */
class Hash {
  #a = 0;
  #b = 0;

  begin(key: number): this {
    this.#a = 0x811c9dc5 ^ key;
    this.#b = 0x9e3779b9 ^ Math.imul(key, 0x01000193);
    return this;
  }

  text(text: string): this {
    let a = this.#a;
    let b = this.#b;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      a = Math.imul(a ^ code, 0x01000193);
      b = Math.imul(b ^ code, 0x85ebca6b) ^ (b >>> 13);
    }
    this.#a = a;
    this.#b = b;
    return this;
  }

  bytes(bytes: Uint8Array, length = bytes.length): this {
    let a = this.#a;
    let b = this.#b;
    // Hash four bytes at a time for speed, because each step depends on the previous one. The input is padded with
    // zeros and followed by its length.
    for (let i = 0; i < length; i += 4) {
      let word = bytes[i]!;
      if (i + 1 < length) word |= bytes[i + 1]! << 8;
      if (i + 2 < length) word |= bytes[i + 2]! << 16;
      if (i + 3 < length) word |= bytes[i + 3]! << 24;
      a = Math.imul(a ^ word, 0x01000193);
      b = Math.imul(b ^ word, 0x85ebca6b) ^ (b >>> 13);
    }
    this.#a = a;
    this.#b = b;
    return this.number(length);
  }

  /** Adds an integer below 2^53 to the hash. */
  number(value: number): this {
    this.#add(value | 0);
    this.#add(Math.floor(value / 4294967296) | 0);
    return this;
  }

  /** Writes the tag into the buffer at offset `at`. */
  end(into: Uint8Array, at: number): void {
    for (const end = at + TAG_LENGTH; at < end; at += 8) {
      for (let i = 0; i < 4; i++) {
        into[at + i] = this.#a >>> (24 - 8 * i);
        into[at + 4 + i] = this.#b >>> (24 - 8 * i);
      }
      this.#add(TAG_LENGTH + at - end + 1);
    }
  }

  #add(word: number): void {
    this.#a = Math.imul(this.#a ^ word, 0x01000193);
    this.#b = Math.imul(this.#b ^ word, 0x85ebca6b) ^ (this.#b >>> 13);
  }
}

/** One shared instance is enough, because only one hash is computed at a time. */
const hash = new Hash();
const expected = new Uint8Array(TAG_LENGTH);

export function createInsecureAuthenticator(key: number): (bytes: Uint8Array) => Uint8Array {
  return (bytes) => {
    const tag = new Uint8Array(TAG_LENGTH);
    hash.begin(key).bytes(bytes).end(tag, 0);
    return tag;
  };
}

export function createInsecureCipher(key: number): KeyedCipher {
  return {
    seal(channel, counter, plain, associated) {
      const sealed = allocateFromSlab(plain.length + TAG_LENGTH);
      sealed.set(plain);
      hash.begin(key).text(channel).number(counter).bytes(associated).bytes(plain).end(sealed, plain.length);
      return sealed;
    },
    open(channel, counter, sealed, associated) {
      const end = sealed.length - TAG_LENGTH;
      if (end < 0) return null;
      hash.begin(key).text(channel).number(counter).bytes(associated).bytes(sealed, end).end(expected, 0);
      for (let i = 0; i < TAG_LENGTH; i++) if (expected[i] !== sealed[end + i]) return null;
      return sealed.subarray(0, end);
    },
  };
}
