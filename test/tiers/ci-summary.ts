/**
 * `ci-summary.js DIRECTORY` prints the end of the output of `.ci/run`, and sets its exit code. The file `steps` has one
 * line for each step: its name, exit code and seconds. A step has a NAME.log, and a NAME.json if it ran vitest.
 */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readTestResults, type TestResults } from './test-results.js';

const SLOWEST_FILES = 15;
const directory = process.argv[2]!;
const linesOf = (name: string): string[] => readFileSync(join(directory, name), 'utf8').trimEnd().split('\n');
const printTime = (seconds: number, what: string): void => console.log(`${seconds.toFixed(0).padStart(5)} s  ${what}`);

function resultsOf(name: string, exitCode: number): TestResults {
  const report = join(directory, `${name}.json`);
  const results: TestResults = existsSync(report)
    ? readTestResults(report, 'untagged')
    : { passed: exitCode === 0 ? 1 : 0, failures: [], skips: [], files: [] };
  // A suite can fail without a failed test, after a timeout or an unhandled error.
  if (exitCode !== 0 && results.failures.length === 0) {
    results.failures.push([`${name} (exit code ${exitCode})`, ...linesOf(`${name}.log`).slice(-40)].join('\n'));
  }
  return results;
}

console.log('== steps');
const all = linesOf('steps').map((line) => {
  const [name, exitCode, seconds] = line.split(' ');
  printTime(Number(seconds), name!);
  return resultsOf(name!, Number(exitCode));
});

console.log('== slowest test files');
const files = all.flatMap((results) => results.files).sort((a, b) => b.seconds - a.seconds);
for (const { path, seconds } of files.slice(0, SLOWEST_FILES)) printTime(seconds, path);

console.log('== summary');
const passed = all.reduce((sum, results) => sum + results.passed, 0);
const skips = all.flatMap((results) => results.skips);
const failures = all.flatMap((results) => results.failures);
for (const skip of skips) console.log(`ci: skipped: ${skip}`);
for (const failure of failures) console.log(`ci: failed: ${failure}`);
console.log(`${passed} passed, ${failures.length} failed, ${skips.length} skipped`);
process.exitCode = failures.length === 0 ? 0 : 1;
