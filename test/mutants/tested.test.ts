import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from './build.js';
import { TESTED } from './tested.js';

test.each(TESTED)('$name is caught by the test of its rule: $plants', ({ name }) => {
  const words = ['run', '--config', join(ROOT, 'test/mutants/planting.config.ts'), '--reporter=json'];
  const env = { ...process.env, BATON_PLANTED: name };
  const { stdout } = spawnSync(join(ROOT, 'node_modules/.bin/vitest'), words, { env, encoding: 'utf8' });
  const { testResults } = JSON.parse(stdout) as {
    testResults: [{ assertionResults: { failureMessages: string[] }[] }];
  };
  expect(testResults[0].assertionResults.flatMap(({ failureMessages }) => failureMessages).join()).toContain(
    'AssertionError',
  );
});
