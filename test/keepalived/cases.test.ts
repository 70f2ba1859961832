import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { CASES } from './cases.js';

it('the manual has a section for each difference that a step expects', () => {
  const lines = readFileSync('docs/reference/keepalived-differences.md', 'utf8').split('\n');
  const headings = Object.values(CASES).flatMap(({ steps }) =>
    steps.flatMap((step) => step.batonSkipsWait ?? step.earlyWeights?.heading ?? []),
  );
  expect(headings).not.toEqual([]);
  for (const heading of headings) expect(lines).toContain(`### ${heading}`);
});
