/**
 * Checks that the addon's OpenSSL calls give the same results as `node:crypto`, which other versions of the daemon use
 * to protect messages.
 */

import { createCipheriv, createHash, createHmac, hkdfSync } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createCipher } from '../../../../drivers/cipher.js';
import { decrypt, encrypt, hmac, randomBytes, sha256 } from '../../../../drivers/linux/native/crypto.js';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const exactly = (length: number) => fc.uint8Array({ minLength: length, maxLength: length });
const some = fc.oneof(fc.uint8Array({ maxLength: 3 }), fc.uint8Array({ maxLength: 1500, size: 'max' }));
const NOTHING = new Uint8Array();

function encryptedByNode(key: Uint8Array, nonce: Uint8Array, associated: Uint8Array, plain: Uint8Array): string {
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(associated);
  return hex(Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]));
}

test("the addon's SHA-256 and HMAC match node:crypto for any key and data", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 1, maxLength: 100, size: 'max' }), some, (key, bytes) => {
      const sums = [sha256(bytes), hmac(key, bytes), hmac(key, bytes, 16)];
      const keyed = createHmac('sha256', key).update(bytes).digest('hex');
      expect(sums.map(hex)).toEqual([createHash('sha256').update(bytes).digest('hex'), keyed, keyed.slice(0, 32)]);
    }),
  );
});

test('encrypted data decrypts correctly, and decryption fails if one bit of the key, nonce, associated data or ciphertext changes', async () => {
  await fc.assert(
    fc.property(exactly(32), exactly(12), some, some, fc.nat(), (key, nonce, associated, plain, bit) => {
      const sealed = encrypt(key, nonce, associated, plain);
      expect(hex(sealed)).toBe(encryptedByNode(key, nonce, associated, plain));
      for (const part of [key, nonce, associated, sealed].filter(({ length }) => length > 0)) {
        const flip = () => (part[(bit >> 3) % part.length]! ^= 1 << (bit & 7));
        flip();
        expect(decrypt(key, nonce, associated, sealed)).toBeNull();
        flip();
        expect(decrypt(key, nonce, associated, sealed)).toEqual(plain);
      }
      expect(decrypt(key, nonce, associated, sealed.subarray(1))).toBeNull();
    }),
  );
});

test('the encryption key of a channel is derived with HKDF', async () => {
  await fc.assert(
    fc.property(exactly(32), fc.string({ unit: 'grapheme' }), some, (key, channel, plain) => {
      const derived = new Uint8Array(hkdfSync('sha256', key, 'baton', channel, 32));
      const nonce = Buffer.from('000000000000000000000102', 'hex');
      const sealed = createCipher(key).seal(channel, 0x102, plain, NOTHING);
      expect(hex(sealed)).toBe(encryptedByNode(derived, nonce, NOTHING, plain));
    }),
  );
});

test.each([
  ['an empty key', () => hmac(NOTHING, NOTHING)],
  ['a short key', () => encrypt(new Uint8Array(16), new Uint8Array(12), NOTHING, NOTHING)],
  ['a short nonce', () => decrypt(new Uint8Array(32), new Uint8Array(8), NOTHING, new Uint8Array(16))],
  ['a request for more than 256 random bytes', () => randomBytes(257)],
])('the crypto addon rejects %s with EINVAL', (_, call) => {
  expect(call).toThrow(/EINVAL/);
});

test('random bytes differ on each call, including the last bytes of the buffer', () => {
  const ends = Array.from({ length: 20 }, () => hex(randomBytes(256).subarray(-8)));
  expect(new Set(ends).size).toBe(20);
});
