/**
 * baton ships no sample or recipe that has not run with its real software and a client that checks the results, unless the
 * file states that. The test that runs a file names it in a comment line that begins with `Proves:`. A file without such a
 * test has `Not tested:` in its first lines, followed by what was not tested.
 */

import { expect, test } from 'vitest';
import { readRepositoryFile, repositoryFiles } from './markdown.js';

const FIRST_LINES = 10;
/** Only these tests can run real software. */
const REAL_TEST = /-kernel\.test\.ts$|^test\/(?:vm|deb)\//;

const files = repositoryFiles();
const shipped = files.filter((path) => /^docs\/(?:samples|recipes)\//.test(path));
const proofs = files
  .filter((path) => /^test\/.*\.ts$/.test(path))
  .flatMap((testPath) =>
    (readRepositoryFile(testPath).match(/(?<=^ \* Proves: ).*/gm) ?? [])
      .flatMap((line) => line.match(/[^\s,]+/g) ?? [])
      .map((path) => ({ path, testPath })),
  );

function saysWhatWasNotTested(path: string): boolean {
  return /Not\s+tested:\s+\S/.test(readRepositoryFile(path).split('\n', FIRST_LINES).join('\n'));
}

test('each sample and recipe has a test with its real software, or says in its first lines what was not tested', () => {
  expect(shipped.length).toBeGreaterThan(20);
  const unproven = shipped.filter((path) => !proofs.some((proof) => proof.path === path));
  expect(unproven.filter((path) => !saysWhatWasNotTested(path))).toEqual([]);
});

test('each proof names a shipped file, and comes from a test that can run real software', () => {
  expect(proofs.filter(({ path, testPath }) => !shipped.includes(path) || !REAL_TEST.test(testPath))).toEqual([]);
});
