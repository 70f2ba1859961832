/** Creates temporary directories that vitest removes. A plain Node program uses `directory.ts` instead. */

import { afterAll, onTestFinished } from 'vitest';
import { createTempDirectory, removeDirectory } from './directory.js';

/** The directory is removed after the current test and its `afterEach` hooks. */
export function directoryForTest(name: string, parent?: string): string {
  const path = createTempDirectory(name, parent);
  onTestFinished(() => removeDirectory(path));
  return path;
}

/** The directory is removed after the current file or `describe` block, which must run at least one test. */
export function directoryForSuite(name: string, parent?: string): string {
  const path = createTempDirectory(name, parent);
  afterAll(() => removeDirectory(path));
  return path;
}
