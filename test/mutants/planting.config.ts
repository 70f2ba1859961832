/** The vitest configuration for `tested-slow.test.ts`. It runs the sources with the planted bug that BATON_PLANTED names. */

import { relative } from 'node:path';
import { defineConfig } from 'vitest/config';
import { RELEASE_TAG } from '../suites.js';
import { REPO_ROOT } from './build.js';
import { applyMutant } from './mutant.js';
import { UNIT_TESTED_MUTANTS } from './tested.js';

const bug = UNIT_TESTED_MUTANTS.find(({ name }) => name === process.env['BATON_PLANTED'])!;

export default defineConfig({
  root: REPO_ROOT,
  plugins: [
    { name: 'planting', enforce: 'pre', transform: (text, path) => applyMutant(bug, relative(REPO_ROOT, path), text) },
  ],
  test: {
    include: [bug.test.file],
    testNamePattern: bug.test.name,
    tags: [{ name: RELEASE_TAG }],
    testTimeout: 300_000,
    // The cache would return a module as it was transformed for another bug.
    fsModuleCache: false,
  },
});
