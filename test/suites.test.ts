import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { FAILOVER, KERNEL_PARALLEL, suiteOf, testFiles } from './suites.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const textOf = (path: string): string => readFileSync(join(root, path), 'utf8');
const files = testFiles();

test('the name of a new test file determines its suite', () => {
  const names = ['test/a/b.test.ts', 'test/a/b-kernel.test.ts', 'test/a/b-slow.test.ts'];
  expect(names.map(suiteOf)).toEqual(['fast', 'kernel', 'slow']);
});

test('every test file listed in suites.ts exists and is listed once', () => {
  expect([...KERNEL_PARALLEL].sort()).toEqual(files.filter((path) => KERNEL_PARALLEL.includes(path)));
});

test.each([
  ['test', 'fast'],
  ['test:kernel', 'kernel'],
  ['test:slow', 'slow'],
])('npm run %s runs each file of the %s suite once, and no other file', (script, suite) => {
  const { scripts } = JSON.parse(textOf('package.json')) as { scripts: Record<string, string> };
  const project = /--project '(.*?)'/.exec(scripts[script]!)![1]!;
  const words = [join(root, 'node_modules/vitest/vitest.mjs'), 'list', '--filesOnly', '--project', project, '--json'];
  const listed = JSON.parse(execFileSync(process.execPath, words, { cwd: root, encoding: 'utf8' })) as {
    file: string;
  }[];
  expect(listed.map(({ file }) => relative(root, file)).sort()).toEqual(
    files.filter((path) => suiteOf(path) === suite),
  );
});

test('the fast suite uses no namespace, browser or second Node binary, except for one failover', () => {
  const heavy =
    /^import (?!type )[^;]*(?:namespaces\/(?:lab|isolation)\.js|\/inside\.js|playwright-core|\/(?:other-node|kernel-scenario)\.js)';/m;
  const found = files.filter((path) => suiteOf(path) === 'fast' && heavy.test(textOf(path)));
  expect(found, 'Name such a file *-kernel.test.ts or *-slow.test.ts.').toEqual([FAILOVER]);
});
