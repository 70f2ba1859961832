import { expect, test } from 'vitest';
import { decodeCheckReport, encodeCheckReport, type PackageCheckResult } from '../../../src/core/wire/check-report.js';
import { PART_KIND } from '../../../src/core/wire/part.js';

const told: PackageCheckResult[] = [
  { passes: null, failing: null, failure: 0 },
  { passes: true, failing: null, failure: 7 },
  { passes: false, failing: 0, failure: 0x01020304 },
  { passes: false, failing: 4, failure: 1 },
];

test('a health check report is encoded to the expected bytes and decoded back', () => {
  const { kind, bytes } = encodeCheckReport({ first: 258, packages: told });
  expect(kind).toBeLessThan(PART_KIND.header);
  expect(Buffer.from(bytes).toString('hex')).toBe('01020000000000010000000702010203040600000001');
  expect(decodeCheckReport(bytes)).toEqual({ first: 258, packages: told });
});

test('a truncated health check report is rejected', () => {
  const { bytes } = encodeCheckReport({ first: 0, packages: told });
  for (const length of [0, 1, 3, 4, bytes.length - 1]) expect(decodeCheckReport(bytes.subarray(0, length))).toBeNull();
});
