import { expect, it } from 'vitest';
import { ABILITIES, abilitiesIn, NO_ABILITIES } from '../../src/frame/abilities.js';
import { PART } from '../../src/frame/part.js';

it('what is read is what was written, byte for byte', () => {
  expect(ABILITIES).toEqual({ kind: 24, bytes: Uint8Array.of(3) });
  expect(abilitiesIn([ABILITIES])).toEqual({ handsOver: true, obeysLocks: true });
});

it('baton 0.1.0 says nothing, and a later version may say more', () => {
  expect(abilitiesIn([])).toEqual(NO_ABILITIES);
  expect(abilitiesIn([{ kind: PART.abilities, bytes: Uint8Array.of(0x81, 7) }])).toEqual({
    handsOver: true,
    obeysLocks: false,
  });
});
