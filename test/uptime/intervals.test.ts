import { expect, test } from 'vitest';
import { packageAvailabilityIntervals, type PackageHistoryPoint } from '../../src/uptime/intervals.js';

test.each([
  [0.004, 'unknown'],
  [4, 'out'],
])('a move that a node sees within %d ms, as it does after a stall, counts as %s', (ms, kind) => {
  const marks: PackageHistoryPoint[] = [
    { at: 0, phase: 'served', cause: 'node-lost', epoch: '2.7' },
    { at: 100, phase: 'halting', cause: 'halt' },
    { at: 100 + ms, phase: 'served', cause: 'failback', epoch: '3.13' },
  ];
  expect(packageAvailabilityIntervals(marks, 200).map((it) => it.kind)).toEqual(['served', kind, 'served']);
});
