import { expect, test } from 'vitest';
import type { ProgramRun } from '../../../src/core/input.js';
import { describeRunEnd } from '../../../src/render/wording/checks.js';

test.each([
  ['start', 'start'],
  ['halt', 'stop'],
  ['look', 'monitor'],
])('a failed %s run is described by its key in the configuration, %s', (does, key) => {
  const run = { name: 'web', kind: 'exec', does, outcome: { how: 'exited', code: 1 } } as ProgramRun;
  expect(describeRunEnd(run)).toBe(`the ${key} command of web exited with code 1`);
});

test("an agent's failure is described by its own exit code and reason", () => {
  const outcome = { how: 'exited', code: 6 };
  const run = { name: 'web', kind: 'ocf', does: 'start', outcome, lastLine: 'ocf-exit-reason:no disk' } as ProgramRun;
  expect(describeRunEnd(run)).toBe('the start command of web exited with code 6 (misconfigured): no disk');
});
