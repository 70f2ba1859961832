/**
 * In CI, test/mutants/mutants-slow.test.ts covers this feature.
 * @module-tag release
 */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { seededSample } from '../sample.js';
import { REPO_ROOT } from './build.js';
import { UNIT_TESTED_MUTANTS } from './tested.js';

test.each(seededSample(UNIT_TESTED_MUTANTS))(
  'the planted bug $name is caught by the unit test of the protocol rule that it breaks: $plants',
  ({ name }) => {
    const words = ['run', '--config', join(REPO_ROOT, 'test/mutants/planting.config.ts'), '--reporter=json'];
    const env = { ...process.env, BATON_PLANTED: name };
    const { stdout } = spawnSync(join(REPO_ROOT, 'node_modules/.bin/vitest'), words, { env, encoding: 'utf8' });
    const { testResults } = JSON.parse(stdout) as {
      testResults: [{ assertionResults: { failureMessages: string[] }[] }];
    };
    expect(testResults[0].assertionResults.flatMap(({ failureMessages }) => failureMessages).join()).toContain(
      'AssertionError',
    );
  },
);
