import { expect, test } from 'vitest';
import { decodeCheckOnsets, encodeCheckOnsets } from '../../../src/core/wire/check-onset.js';

test('an onset has a fixed encoding, and a truncated one is rejected', () => {
  const bytes = Uint8Array.of(1, 2, 3, 1, 0, 0, 2, 88);
  expect(encodeCheckOnsets([{ package: 258, check: 3, passes: true, agoMs: 600.2 }])).toEqual([{ kind: 12, bytes }]);
  expect(decodeCheckOnsets(bytes.subarray(1))).toBeNull();
});

test('the onsets of 500 packages are split into parts that fit in a heartbeat', () => {
  const onsets = Array.from({ length: 500 }, (_, i) => ({ package: i, check: 0, passes: false, agoMs: i }));
  const parts = encodeCheckOnsets(onsets);
  expect(Math.max(...parts.map(({ bytes }) => bytes.length))).toBeLessThan(500);
  expect(parts.flatMap(({ bytes }) => decodeCheckOnsets(bytes))).toEqual(onsets);
});
