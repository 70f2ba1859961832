/** Records the commit of small real repositories, and reads it as `baton --version` does. */

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { beforeEach, expect, test } from 'vitest';
import { buildCommit, packageVersion, versionLine } from '../../src/config/version.js';
import { directoryForTest } from '../kit/scoped-directory.js';

let root: string;
let head: string;

const IDENTITY = ['-c', 'user.name=A', '-c', 'user.email=a@example.org', '-c', 'commit.gpgsign=false'];
const git = (...args: string[]): string => execFileSync('git', [...IDENTITY, ...args], { cwd: root, encoding: 'utf8' });

function record(cwd: string, wasRebuilt: boolean, env = process.env): string | null {
  mkdirSync(join(cwd, 'dist'), { recursive: true });
  const script = `import('./bin/commit.mjs').then((it) => it.recordCommit(process.cwd(), ${wasRebuilt}))`;
  execFileSync(process.execPath, ['-e', script], { cwd, env });
  return buildCommit(pathToFileURL(`${cwd}/`));
}

beforeEach(() => {
  root = directoryForTest('commit');
  for (const path of ['bin/commit.mjs', '.gitattributes', 'LICENSE']) cpSync(path, join(root, path));
  git('init', '--quiet');
  git('add', '.');
  git('commit', '--quiet', '--message', 'First');
  head = git('rev-parse', 'HEAD').slice(0, 12);
});

test.each([
  ['LICENSE', '-modified'],
  ['bin/new.mjs', '-modified'],
  ['baton-1.0.0.tgz', ''],
])('after %s is written, the commit has the suffix "%s"', (path, suffix) => {
  writeFileSync(join(root, path), 'text');
  expect(record(root, true)).toBe(head + suffix);
});

test('a new commit is recorded although nothing was rebuilt', () => {
  record(root, true);
  git('commit', '--quiet', '--allow-empty', '--message', 'Second');
  expect(record(root, false)).toBe(git('rev-parse', 'HEAD').slice(0, 12));
});

test('without git, the commit is kept until the next rebuild', () => {
  record(root, true);
  expect(record(root, false, { PATH: '/nonexistent' })).toBe(head);
  expect(record(root, true, { PATH: '/nonexistent' })).toBeNull();
});

test('a copy of the source does not take the commit of a repository around it', () => {
  cpSync(join(root, 'bin'), join(root, 'vendor/bin'), { recursive: true });
  expect(record(join(root, 'vendor'), true)).toBeNull();
});

test('a tree from git archive knows its commit', () => {
  execFileSync('sh', ['-c', 'git archive --prefix=exported/ HEAD | tar -x'], { cwd: root });
  expect(record(join(root, 'exported'), true)).toBe(head);
});

test('baton --version prints one line, with the commit after the words that scripts parse', () => {
  const words = `baton/${packageVersion()} linux-${process.arch} node-${process.version}`;
  expect(versionLine(null)).toBe(words);
  expect(versionLine(head)).toBe(`${words} commit-${head}`);
  expect(execFileSync(process.execPath, ['bin/baton.js', '--version'], { encoding: 'utf8' })).toBe(
    `${versionLine()}\n`,
  );
});
