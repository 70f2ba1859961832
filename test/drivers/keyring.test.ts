import { describe, expect, it } from 'vitest';
import { Keyring } from '../../drivers/keyring.js';
import { createInsecureCipher, createInsecureAuthenticator } from '../../drivers/simulator/daemon/plain-cipher.js';

const pair = (key: number) => () => ({ seal: createInsecureAuthenticator(key), cipher: createInsecureCipher(key) });
const BYTES = Uint8Array.of(1, 2, 3);

describe('the keyring', () => {
  it('the keyring decrypts a message only with the key that encrypted it', () => {
    const ring = new Keyring();
    ring.add('a', pair(1));
    ring.add('b', pair(2));
    const sealed = ring.cipher.seal('channel', 7, BYTES, BYTES, 'a');
    expect(ring.cipher.open('channel', 7, sealed, BYTES, 'a')).toEqual(BYTES);
    expect(ring.cipher.open('channel', 7, sealed, BYTES, 'b')).toBeNull();
    expect(ring.seal(BYTES, 'a')).not.toEqual(ring.seal(BYTES, 'b'));
  });

  it('the keyring keeps only the retained keys, however many are added', () => {
    const ring = new Keyring();
    ring.add('first', pair(0));
    for (let key = 1; key <= 50; key++) {
      ring.add(`k${key}`, pair(key));
      ring.keepOnly(['first', `k${key}`]);
      expect(ring.size).toBe(2);
    }
    expect(ring.seal(BYTES, 'first')).toEqual(createInsecureAuthenticator(0)(BYTES));
    expect(() => ring.seal(BYTES, 'k1')).toThrow('there is no key k1');
  });
});
