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

test('silence counts as unknown if the observer itself ended before it learned the reason', () => {
  const marks: PackageHistoryPoint[] = [
    { at: 0, phase: 'served', cause: 'placed', epoch: '1.2' },
    { at: 100, phase: 'down', cause: 'unheard', unheard: true },
    { at: 300, phase: 'unknown', cause: 'no-daemon' },
    { at: 900, phase: 'down', cause: 'package-down' },
    { at: 2500, phase: 'served', cause: 'placed', epoch: '3.5' },
  ];
  const outages = packageAvailabilityIntervals(marks, 3000).filter(({ kind }) => kind === 'out');
  expect(outages).toMatchObject([{ from: 900, to: 2500 }]);
});
