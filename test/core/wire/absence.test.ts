import { expect, test } from 'vitest';
import { decodeAbsence, encodeAbsence } from '../../../src/core/wire/absence.js';

const BYTES = Uint8Array.fromHex('000001f4000000002ee0');

test('an absence has its canonical bytes, in a part whose kind version 0.12.0 ignores', () => {
  expect(encodeAbsence({ agoMs: 500.2, forMs: 12_000 })).toEqual({ kind: 9, bytes: BYTES });
});

test('a longer part is accepted, and a truncated one is not', () => {
  expect(decodeAbsence(Uint8Array.of(...BYTES, 7))).toEqual({ agoMs: 500, forMs: 12_000 });
  expect(decodeAbsence(BYTES.subarray(1))).toBeNull();
});
