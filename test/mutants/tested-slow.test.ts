/**
 * In CI, test/mutants/mutants-slow.test.ts covers this feature.
 * @module-tag release
 */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { directoryForTest } from '../kit/scoped-directory.js';
import { seededSample } from '../sample.js';
import { REPO_ROOT } from './build.js';
import { UNIT_TESTED_MUTANTS } from './tested.js';

test.each(seededSample(UNIT_TESTED_MUTANTS))(
  'the planted bug $name is caught by the unit test of the protocol rule that it breaks: $plants',
  ({ name }) => {
    const report = join(directoryForTest('planted'), 'report.json');
    const config = join(REPO_ROOT, 'test/mutants/planting.config.ts');
    const words = ['run', '--config', config, '--reporter=json', `--outputFile=${report}`];
    const env = { ...process.env, BATON_PLANTED: name };
    spawnSync(join(REPO_ROOT, 'node_modules/.bin/vitest'), words, { env });
    const { testResults } = JSON.parse(readFileSync(report, 'utf8')) as {
      testResults: [{ assertionResults: { failureMessages: string[] }[] }];
    };
    expect(testResults[0].assertionResults.flatMap(({ failureMessages }) => failureMessages).join()).toContain(
      'AssertionError',
    );
  },
);
