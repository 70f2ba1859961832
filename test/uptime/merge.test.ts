/** Tests when the active node's record refutes an outage that only a cut-off node saw. */

import { expect, test } from 'vitest';
import type { PackageAvailabilityInterval } from '../../src/uptime/intervals.js';
import { mergeViews } from '../../src/uptime/merge.js';

const interval = (kind: 'served' | 'out' | 'unknown', from: number, to: number) =>
  ({ kind, from, to, marks: [{ at: from, node: 'beta' }] }) as PackageAvailabilityInterval;

const cutOff = [interval('served', 0, 10), interval('out', 10, 30), interval('served', 30, 40)];

test.each<[string, PackageAvailabilityInterval[], number[][]]>([
  ['served under two epochs without a gap', [interval('served', 0, 20), interval('served', 20, 40)], []],
  ['had a gap too', [interval('served', 0, 15), interval('out', 15, 20), interval('served', 20, 40)], [[10, 20]]],
  [
    'has resumed, and its record ends early',
    [interval('out', 10, 20), interval('served', 20, 25), interval('unknown', 25, 40)],
    [[10, 20]],
  ],
  [
    'has resumed, and then lost power',
    [interval('out', 10, 20), interval('served', 20, 25), interval('unknown', 25, 29)],
    [
      [10, 20],
      [25, 30],
    ],
  ],
])('the active node %s', (_, intervals, outages) => {
  const merged = mergeViews([
    { node: 'alpha', intervals: cutOff },
    { node: 'beta', intervals },
  ]);
  expect(merged.filter(({ kind }) => kind === 'out').map(({ from, to }) => [from, to])).toEqual(outages);
});
