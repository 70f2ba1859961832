import { expect, test } from 'vitest';
import { judgeSeeds } from './seed-verdict.js';

const MOVE = { invariant: 'S26', at: 0, text: '' };
const REPORT = { ...MOVE, isReport: true as const };

test.each([
  ['two wrong reports', [[REPORT], [REPORT, REPORT]], true],
  ['three wrong reports', [[REPORT], [REPORT], [REPORT]], false],
  ['a wrong move', [[MOVE]], false],
  ['a wrong move after a wrong report', [[REPORT, MOVE]], false],
])('1,000 seeds with %s', (_, found, passes) => {
  const seeds = Array.from({ length: 1000 }, (_, i) => ({ violations: found[i] ?? [] }));
  expect(judgeSeeds(seeds).passes).toBe(passes);
});
