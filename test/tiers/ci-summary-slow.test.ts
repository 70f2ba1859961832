/** Evaluates the report of a real vitest run, so that a change of its format cannot hide a skip. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { directoryForTest } from '../kit/scoped-directory.js';
import { readTestResults } from './test-results.js';

const FILES = {
  'vitest.config.mjs': `export default { test: { globals: true, tags: [{ name: 'release' }] } };`,
  'test/gate-transit-kernel.test.js': `
    test('passes', () => {});
    test.skip('needs IPVS', () => {});
    test.skip('needs a tool', () => {});
    test('takes long', { tags: 'release' }, () => {});`,
  steps: 'suite 0 3\nformat 0 1\nlint 1 2\n',
  'lint.log': 'unused variable\n',
};

test('CI fails for an unlisted skip and a failed step, and leaves tagged tests to the release tier', () => {
  const directory = directoryForTest('summary');
  mkdirSync(join(directory, 'test'));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory, name), text);
  const node = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8' });
  const options = ['--root', directory, '--tagsFilter=!release', '--reporter=json', '--outputFile=suite.json'];
  expect(node('node_modules/vitest/vitest.mjs', 'run', ...options).status).toBe(0);

  const { status, stdout } = node('dist/test/tiers/ci-summary.js', directory);
  expect(stdout).toMatch(/slowest test files\n +\d+ s {2}test\/gate-transit-kernel.test.js\n/);
  expect(stdout).toMatch(/ci: failed: .*needs a tool\nThe test was skipped/);
  expect(stdout).toMatch(/ci: failed: lint \(exit code 1\)\nunused variable\n2 passed, 2 failed, 1 skipped\n$/);
  expect(status).toBe(1);
  expect(readTestResults(join(directory, 'suite.json'), 'all').failures.join()).toContain('takes long');
  const tagged = readTestResults(join(directory, 'suite.json'), 'tagged');
  expect(tagged.failures).toEqual([expect.stringContaining('takes long')]);
});
