/** The simulator's cipher does not hide the content, but it detects a wrong key and any modification. */

import { expect, test } from 'vitest';
import {
  createInsecureCipher,
  createInsecureAuthenticator,
} from '../../../../drivers/simulator/daemon/plain-cipher.js';

const plain = Uint8Array.from([1, 2, 3, 4]);
const associated = Uint8Array.from([9, 9]);
const cipher = createInsecureCipher(1);
const sealed = cipher.seal('a>b', 7, plain, associated);

test("the simulator's cipher decrypts what it encrypted", () => {
  expect(sealed).toHaveLength(plain.length + 16);
  expect(cipher.open('a>b', 7, sealed, associated)).toEqual(plain);
});

test("the simulator's cipher rejects a message if the key, channel, counter, associated data or content differs", () => {
  expect(createInsecureCipher(2).open('a>b', 7, sealed, associated)).toBeNull();
  expect(cipher.open('b>a', 7, sealed, associated)).toBeNull();
  expect(cipher.open('a>b', 8, sealed, associated)).toBeNull();
  expect(cipher.open('a>b', 7 + 2 ** 40, sealed, associated)).toBeNull();
  expect(cipher.open('a>b', 7, sealed, Uint8Array.from([9, 8]))).toBeNull();
  for (let at = 0; at < sealed.length; at++) {
    const changed = sealed.slice();
    changed[at]! ^= 1;
    expect(cipher.open('a>b', 7, changed, associated)).toBeNull();
  }
  expect(cipher.open('a>b', 7, sealed.subarray(0, 15), associated)).toBeNull();
});

test("the simulator's authentication tags differ for different data or keys", () => {
  expect(createInsecureAuthenticator(1)(plain)).toHaveLength(16);
  expect(createInsecureAuthenticator(1)(plain)).toEqual(createInsecureAuthenticator(1)(plain.slice()));
  expect(createInsecureAuthenticator(1)(plain)).not.toEqual(createInsecureAuthenticator(2)(plain));
  expect(createInsecureAuthenticator(1)(plain)).not.toEqual(createInsecureAuthenticator(1)(associated));
});
