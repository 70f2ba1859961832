import { expect, test } from 'vitest';
import type { RunFigures } from './measure.js';
import { missedBudgets } from './report.js';

const run = (alarmS?: number, moveS?: number): RunFigures => ({
  failures: [],
  ...(alarmS !== undefined && { alarmS }),
  ...(moveS !== undefined && { moveS }),
});

test.each([
  ['one slow run of three', [run(2, 3), run(5, 6), run()], true],
  ['a late alarm', [run(7, 3)], false],
  ['a late move', [run(3, 7)], false],
  ['one fast run, and two without a move', [run(1, 1), run(1), run(1)], false],
])('with %s, the budget of 6 s is judged by the median', (_, runs, isKept) => {
  expect(missedBudgets({ name: 'out-20', program: 'baton', runs })).toHaveLength(isKept ? 0 : 1);
});

test('a harmless fault has no time limit, but one wrong action misses its budget', () => {
  const runs = [run(), { failures: ['beta/eth0 was blamed'] }];
  expect(missedBudgets({ name: 'burst', program: 'baton', runs })).toEqual([
    'burst, baton: run 2: beta/eth0 was blamed',
  ]);
});
