import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { directoryForTest } from '../kit/scoped-directory.js';
import { committedFileDigests, ONLY_CODE, releaseSeed } from './file-digests.js';
import { StepRunner, type Step } from './step.js';

let repository: string;
let results: string;

function git(...args: string[]) {
  execFileSync('git', ['-c', 'user.name=Test', '-c', 'user.email=test@example.org', ...args], { cwd: repository });
}

function write(path: string, text: string) {
  mkdirSync(dirname(join(repository, path)), { recursive: true });
  writeFileSync(join(repository, path), text);
}

/** Commits the work tree, and returns the names of the steps that the release tier then runs. */
async function stepsAfterCommit() {
  git('add', '--all');
  git('commit', '--quiet', '--allow-empty', '--no-gpg-sign', '--message', 'Change');
  const ran = join(results, 'ran');
  writeFileSync(ran, '');
  const step = (name: string): Step => ({ name, command: ['sh', '-c', `echo ${name} >> ${ran}`] });
  const steps = [
    step('undeclared'),
    { ...step('code'), inputs: ONLY_CODE },
    { ...step('manual'), inputs: { manual: true, testFiles: [] } },
    { ...step('a'), inputs: { manual: false, testFiles: ['test/a.test.ts'] } },
    { ...step('b'), inputs: { manual: false, testFiles: ['test/b.test.ts'] } },
  ];
  const runner = new StepRunner(results, committedFileDigests(repository), new AbortController().signal);
  await runner.resume(steps, 1, () => {});
  return readFileSync(ran, 'utf8').split('\n').filter(Boolean);
}

beforeEach(async () => {
  repository = directoryForTest('repository');
  results = directoryForTest('results');
  git('init', '--quiet');
  for (const path of ['README.md', 'docs/samples/dns.yaml', 'src/node.ts', 'test/a.test.ts', 'test/b.test.ts']) {
    write(path, 'first');
  }
  await stepsAfterCommit();
});

const ALL = ['undeclared', 'code', 'manual', 'a', 'b'];

test.each([
  { what: 'no file', change: () => {}, repeated: [] },
  { what: 'a page', change: () => write('README.md', 'second'), repeated: ['undeclared', 'manual'] },
  { what: 'a picture', change: () => write('docs/pictures/console.png', 'second'), repeated: ['undeclared', 'manual'] },
  { what: 'one test file', change: () => write('test/a.test.ts', 'second'), repeated: ['undeclared', 'a'] },
  { what: 'a module of the tests', change: () => write('test/kit.ts', 'second'), repeated: ALL },
  { what: 'a sample in the manual', change: () => write('docs/samples/dns.yaml', 'second'), repeated: ALL },
  { what: 'the source', change: () => write('src/node.ts', 'second'), repeated: ALL },
  { what: 'only a name', change: () => git('mv', 'src/node.ts', 'src/nodes.ts'), repeated: ALL },
  { what: 'only a mode', change: () => chmodSync(join(repository, 'src/node.ts'), 0o755), repeated: ALL },
])('a commit that changes $what repeats the steps $repeated', async ({ change, repeated }) => {
  change();
  expect(await stepsAfterCommit()).toEqual(repeated);
});

test.each([
  { path: 'src/node.ts', isNew: true },
  { path: 'drivers/driver.ts', isNew: true },
  { path: 'src/README.md', isNew: false },
  { path: 'test/kit.ts', isNew: false },
])('a commit that changes $path draws a new seed: $isNew', async ({ path, isNew }) => {
  const before = releaseSeed(repository);
  write(path, 'second');
  await stepsAfterCommit();
  expect(releaseSeed(repository) !== before).toBe(isNew);
});
