import { expect, it } from 'vitest';
import { abilitiesIn, encodeAbilities, NO_ABILITIES } from '../../src/frame/abilities.js';
import { PART } from '../../src/frame/part.js';

const said = (...bytes: number[]) => abilitiesIn([{ kind: PART.abilities, bytes: Uint8Array.from(bytes) }]);

it('what is read is what was written, byte for byte', () => {
  expect(encodeAbilities('1.2.3-rc.1')).toEqual({ kind: 24, bytes: Uint8Array.of(7, 1, 2, 3) });
  expect(said(7, 1, 2, 3)).toEqual({ handsOver: true, obeysLocks: true, awaitsRestarts: true, version: '1.2.3' });
});

it('who names no version is of 0.1.0, and a later version may say more', () => {
  expect(abilitiesIn([])).toEqual(NO_ABILITIES);
  expect(said(3)).toEqual({ handsOver: true, obeysLocks: true, awaitsRestarts: false, version: '0.1.0' });
  expect(said(0x81, 9, 0, 0, 7)).toEqual({
    handsOver: true,
    obeysLocks: false,
    awaitsRestarts: false,
    version: '9.0.0',
  });
});
