import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PART_MAX_BYTES } from '../../../src/core/wire/part.js';
import { decodeRelayReport, encodeRelayReport, type RelayReport } from '../../../src/core/wire/relay-report.js';

const REPORT: RelayReport = {
  step: 'switched',
  epoch: { term: 3, revision: 17 },
  macs: { 0: '02:00:00:00:00:01' },
  packages: [[0], [2, 140, 29_000]],
};
const bytesOf = (value: unknown) => new TextEncoder().encode(JSON.stringify(value));

test('a relay report is encoded to the expected text and decoded back', () => {
  const [part, ...more] = encodeRelayReport(REPORT);
  expect(more).toEqual([]);
  expect(part!.kind).toBe(46);
  expect(new TextDecoder().decode(part!.bytes)).toBe(
    '{"step":"switched","epoch":{"term":3,"revision":17},"macs":{"0":"02:00:00:00:00:01"},"packages":[[0],[2,140,29000]]}',
  );
  expect(decodeRelayReport(part!.bytes)).toEqual(REPORT);
});

test('a report on 500 draining packages is split into parts that fit in a heartbeat', () => {
  const packages = Array.from({ length: 500 }, (_, i): [number, number, number] => [i, 100_000, 3_600_000]);
  const parts = encodeRelayReport({ ...REPORT, packages });
  expect(Math.max(...parts.map(({ bytes }) => bytes.length))).toBeLessThanOrEqual(PART_MAX_BYTES);
  expect(parts.flatMap(({ bytes }) => decodeRelayReport(bytes)!.packages)).toEqual(packages);
});

test('the result of a drain is decoded back', () => {
  const drained = { index: 2, finished: 7, reset: 1, uncovered: 'IPVS connections' };
  const report = { ...REPORT, packages: [], drained };
  expect(decodeRelayReport(encodeRelayReport(report)[0]!.bytes)).toEqual(report);
});

test.each([
  ['a result without counts', { drained: { index: 0 } }],
  ['a number for what is not covered', { uncovered: 1 }],
  ['an unknown step', { step: 'flipped' }],
  ['no epoch', { epoch: null }],
  ['a fractional revision', { epoch: { term: 1, revision: 1.5 } }],
  ['a short MAC address', { macs: { 0: '02:00' } }],
  ['a negative index', { packages: [[-1]] }],
  ['a count without a remaining time', { packages: [[0, 5]] }],
])('a relay report with %s is rejected', (_, change) => {
  expect(decodeRelayReport(bytesOf({ ...REPORT, ...change }))).toBeNull();
});

test('arbitrary JSON is rejected without an exception', async () => {
  await fc.assert(fc.property(fc.jsonValue(), (value) => decodeRelayReport(bytesOf(value)) === null));
});
