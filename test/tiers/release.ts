/** `npm run test:release`: runs the release tier on the last commit, or resumes it. See test/README.md. */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { committedFileDigests, ONLY_CODE, releaseSeed } from './file-digests.js';
import { isInDefaultSelection, releaseSteps } from './release-steps.js';
import { StepRunner, type Step } from './step.js';

const USAGE = 'usage: npm run test:release -- [--all] [--list] [--jobs N] [PART-OF-A-STEP-NAME...]';
const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8' }).trim();

function refuse(reason: string): never {
  console.error(`test:release: ${reason}`);
  process.exit(2);
}

function parseOptions(): { selectsAll: boolean; list: boolean; jobs: number; filters: string[] } {
  try {
    const options = {
      all: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      jobs: { type: 'string', default: '1' },
    } as const;
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    if (!/^[1-9]\d*$/.test(values.jobs)) throw new Error('--jobs must be a positive integer.');
    return { selectsAll: values.all, list: values.list, jobs: Number(values.jobs), filters: positionals };
  } catch (error) {
    return refuse(`${(error as Error).message}\n${USAGE}`);
  }
}

/** Returns whether every step has passed, or is a declared exception. */
function printSummary(steps: readonly Step[], runner: StepRunner, listsAll: boolean): boolean {
  const counts = { passed: 0, failed: 0, flaky: 0, 'known failure': 0, 'not run': 0 };
  let totalSeconds = 0;
  for (const step of steps) {
    const { verdict = 'not run', seconds = 0, attempts = 0, detail = '' } = runner.resultOf(step) ?? {};
    counts[verdict]++;
    totalSeconds += seconds;
    const effort = attempts === 0 ? '' : ` (${seconds} s, attempt ${attempts})`;
    if (listsAll || detail !== '') console.log(`${verdict}: ${step.name}${effort}`);
    if (!listsAll && detail !== '') console.log(detail.replace(/^/gm, '    '));
  }
  console.log(`The times of the steps add up to ${Math.round(totalSeconds / 60)} minutes.`);
  const { passed, failed, flaky, 'known failure': known, 'not run': notRun } = counts;
  console.log(`${passed} passed, ${failed} failed, ${flaky} flaky, ${known} known to fail, ${notRun} not run`);
  return failed + notRun === 0;
}

const { selectsAll, list, jobs, filters } = parseOptions();
const digestOf = committedFileDigests('.');
const codeDigest = digestOf(ONLY_CODE);
const codeDirectory = `/var/cache/baton-tests/results/${codeDigest}`;
const seed = releaseSeed('.');
const all = releaseSteps(seed, join(codeDirectory, 'pictures'));
const unknown = filters.find((filter) => !all.some(({ name }) => name.includes(filter)));
if (unknown !== undefined) refuse(`No step has "${unknown}" in its name. --list shows the steps.`);
const steps = all.filter((step) =>
  filters.length > 0 ? filters.some((filter) => step.name.includes(filter)) : selectsAll || isInDefaultSelection(step),
);

const interruption = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort());
interruption.signal.onabort = (): void => console.log('Waiting for the running steps to end and clean up.');
const runner = new StepRunner(codeDirectory, digestOf, interruption.signal);
console.log(`The code has the digest ${codeDigest} and the seed ${seed}. Its results are in ${codeDirectory}.`);
if (!list) {
  if (process.getuid?.() !== 0) refuse('The release tier needs root.');
  if (git('status', '--porcelain') !== '') refuse('Only committed files are tested, so commit your changes first.');
  await runner.resume(steps, jobs, console.log);
  if (interruption.signal.aborted) console.log('The run was interrupted. The same command resumes it.');
}
process.exitCode = printSummary(steps, runner, list) || list ? 0 : 1;
