/** For `tested.test.ts`: vitest runs the sources with the bug in them that BATON_PLANTED names. */
import { relative } from 'node:path';
import { defineConfig } from 'vitest/config';
import { ROOT } from './build.js';
import { planted } from './mutant.js';
import { TESTED } from './tested.js';

const bug = TESTED.find(({ name }) => name === process.env['BATON_PLANTED'])!;

export default defineConfig({
  root: ROOT,
  plugins: [{ name: 'planting', enforce: 'pre', transform: (text, path) => planted(bug, relative(ROOT, path), text) }],
  test: { include: [bug.test.file], testNamePattern: bug.test.name },
});
