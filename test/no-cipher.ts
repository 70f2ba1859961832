/** A cipher that throws when it is used, for tests of stages that must not encrypt heartbeats. */

import type { Cipher } from '../src/core/wire/crypto.js';

export const throwingCipher: Cipher = {
  seal: () => {
    throw new Error('this test has no cipher');
  },
  open: () => {
    throw new Error('this test has no cipher');
  },
};

/** The key ID for tests that use a single key, whose ID does not matter. */
export const KEY_ID = '00000000';
