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
  expect(names.map((name) => suiteOf(name, ''))).toEqual(['fast', 'kernel', 'slow']);
});

test('every test file listed in suites.ts exists and is listed once', () => {
  expect(KERNEL_PARALLEL.toSorted()).toEqual(files.filter((path) => KERNEL_PARALLEL.includes(path)));
});

test('a file that only the release tier runs names the tests that cover its feature in CI', () => {
  const tagged = files.filter((path) => suiteOf(path) === 'release');
  expect(tagged).not.toEqual([]);
  for (const path of tagged) {
    const named = /In CI, [^@]*/.exec(textOf(path))?.[0].match(/test\/\S+\.test\.ts/g) ?? [];
    expect.soft(named, path).not.toEqual([]);
    expect
      .soft(
        named.filter((other) => !files.includes(other) || tagged.includes(other)),
        path,
      )
      .toEqual([]);
  }
});

test('vitest runs each file once, in a project of its suite', () => {
  const args = [join(root, 'node_modules/vitest/vitest.mjs'), 'list', '--filesOnly', '--json'];
  const output = execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
  const listed = JSON.parse(output) as { file: string; projectName: string }[];
  expect(listed.map(({ file, projectName }) => `${relative(root, file)} ${projectName.split(':')[0]}`).sort()).toEqual(
    files.map((path) => `${path} ${suiteOf(path)}`),
  );
});

test.each([
  ['test', 'fast'],
  ['test:kernel', 'kernel'],
  ['test:slow', 'slow'],
])('npm run %s selects the %s suite', (script, suite) => {
  const { scripts } = JSON.parse(textOf('package.json')) as { scripts: Record<string, string> };
  expect(scripts[script]).toContain(`--project '${suite}:*'`);
});

test('the fast suite uses no namespace or browser, except for one failover', () => {
  const heavy =
    /^import (?!type )[^;]*(?:namespaces\/(?:lab|isolation)\.js|\/inside\.js|playwright-core|\/kernel-scenario\.js)';/m;
  const found = files.filter((path) => suiteOf(path) === 'fast' && heavy.test(textOf(path)));
  expect(found, 'Name such a file *-kernel.test.ts or *-slow.test.ts.').toEqual([FAILOVER]);
});
