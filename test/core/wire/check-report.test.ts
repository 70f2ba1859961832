import { expect, test } from 'vitest';
import { decodeCheckReport, encodeCheckReport, type CheckVerdict } from '../../src/frame/check-report.js';
import { PART } from '../../src/frame/part.js';

const told: CheckVerdict[] = [
  { passes: null, failing: null, failure: 0 },
  { passes: true, failing: null, failure: 7 },
  { passes: false, failing: 0, failure: 0x01020304 },
  { passes: false, failing: 4, failure: 1 },
];

test('byte for byte, and back', () => {
  const { kind, bytes } = encodeCheckReport({ first: 258, packages: told });
  expect(kind).toBeLessThan(PART.standing);
  expect(Buffer.from(bytes).toString('hex')).toBe('01020000000000010000000702010203040600000001');
  expect(decodeCheckReport(bytes)).toEqual({ first: 258, packages: told });
});

test('what is cut short is damaged', () => {
  const { bytes } = encodeCheckReport({ first: 0, packages: told });
  for (const length of [0, 1, 3, 4, bytes.length - 1]) expect(decodeCheckReport(bytes.subarray(0, length))).toBeNull();
});
