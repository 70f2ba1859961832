/** Checks the limits in docs/reference/limits.md. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { parseMetadata } from '../drivers/agent/metadata.js';
import { readDurableState } from '../drivers/linux/storage/state-store.js';
import { RemoteShell } from '../src/cli/remote-shell.js';
import { parseKeepalivedFile } from '../src/cli/setup/keepalived/syntax.js';
import { parseClusterFile, readClusterFile } from '../src/config/parse.js';
import { MIB, readRegularFile, readRegularFileSync } from '../src/config/reading/bounded-file.js';
import { readTextFile } from '../src/config/reading/text-file.js';
import { loadScenario } from '../src/simulation/load.js';
import { openRecording } from '../src/simulation/replay/recording-file.js';
import { directoryForSuite } from './kit/scoped-directory.js';

vi.setConfig({ testTimeout: 60_000 });
const folder = directoryForSuite('limits');

function file(name: string, content: string | number): string {
  const path = join(folder, name);
  writeFileSync(path, typeof content === 'string' ? content : '');
  if (typeof content === 'number') truncateSync(path, content);
  return path;
}

function pipe(name: string): string {
  execFileSync('mkfifo', [join(folder, name)]);
  return join(folder, name);
}

const lines = (count: number, line: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => `${line(i)}\n`).join('');

test.each([
  [
    'nested merges',
    `a0: &a0 { x: 1 }\n${lines(32, (i) => `a${i + 1}: &a${i + 1} { <<: [*a${i}, *a${i}] }`)}`,
    '200000 values',
  ],
  ['a chain of aliases', `a0: &a0 x\n${lines(200, (i) => `a${i + 1}: &a${i + 1} [*a${i}]`)}`, '100 levels'],
  ['nested brackets', '['.repeat(MIB), '100 levels'],
  ['nested block lists', '- '.repeat(MIB / 2), '100 levels'],
  ['many keys', lines(10_001, (i) => `k${i}: 1`), '10000 entries'],
  ['many empty lines', '\n'.repeat(MIB), '250000 YAML tokens'],
  ['a long value', `a: ${'x'.repeat(65_537)}`, '65536 characters'],
  ['a repeated long value', `a: &a ${'x'.repeat(60_000)}\nb: [${'*a,'.repeat(100)}]`, '4 MiB of text'],
  ['many aliases', `a: &a x\nb: &b [${'*a,'.repeat(100)}]\nc: [${'*b,'.repeat(100)}]`, '10000 anchors'],
  ['a mapping as a key', 'a: {{ b }}', 'cannot be a key'],
  ['a merge of a string', 'a: { <<: b }', 'not valid YAML'],
  ['many packages', `packages:\n${lines(1001, (i) => `  p${i}: {}`)}`, '1001 packages, and the limit is 500'],
  ['a line feed in a key', '"a\\nb": 1', 'unknown key "a\\nb"'],
])('a configuration with %s is refused', (_, text, message) => {
  expect(() => parseClusterFile(text, 'c.yaml')).toThrow(message);
});

test.each([
  [500, false],
  [501, true],
])('%i packages are parsed, and fail baton check: %s', (count, fails) => {
  const packages = lines(
    count,
    (i) =>
      `  p${i}: { nodes: [a], exclusive: false, checks: [{ command: [/bin/true] }], resources: [{ address: 10.1.${i >> 8}.${i & 255}, net: n }, { systemd: u${i} }] }`,
  );
  const text = `cluster: c\nkey: /k\nnets: { n: {} }\nnodes: { a: { n: { primary: e, address: 10.0.0.1/8 } } }\npackages:\n${packages}`;
  expect(parseClusterFile(text, 'c.yaml').warnings.some((it) => it.failsCheck)).toBe(fails);
});

test.each(
  [readClusterFile, loadScenario, parseKeepalivedFile, readRegularFile, readRegularFileSync, openRecording].map(
    (read) => [read.name, read] as const,
  ),
)('%s refuses a device, a huge file and a pipe without a writer', async (name, read: (path: string) => unknown) => {
  for (const path of ['/dev/zero', file('huge', 257 * MIB), pipe(name)]) {
    await expect(Promise.resolve(path).then(read)).rejects.toThrow(
      /limit of \d+ MiB|not a regular file|no program writes/,
    );
  }
});

test('a text file may be a pipe', async () => {
  const path = pipe('written');
  const output = openSync(path, 'r+');
  // This reader keeps the data in the pipe if the writer finishes first.
  const reader = openSync(path, 'r');
  const writer = spawn('head', ['-c', '200000', '/dev/zero'], { stdio: ['ignore', output, 'ignore'] });
  closeSync(output);
  expect(readTextFile(path)).toHaveLength(200_000);
  closeSync(reader);
  await once(writer, 'exit');
});

test('a pipe in place of the stored state counts as damage', () => {
  pipe('state.record');
  expect(readDurableState(folder)).toMatchObject({ damaged: true });
});

test('a recording with a very long line is refused', async () => {
  await expect(openRecording(file('line', 100 * MIB))).rejects.toThrow('limit of 16 MiB');
});

test.each([
  ['a cycle', 'include main.conf', 'form a loop'],
  ['includes that multiply', 'include many.conf\n'.repeat(100), '2000 files'],
  ['an included device', 'include /dev/zero', 'not a regular file'],
  ['a long line', 'x'.repeat(8193), '8192 characters'],
  ['nested blocks', 'global_defs {\n'.repeat(33), '32 deep'],
])('a keepalived configuration with %s is refused', (_, text, message) => {
  file('many.conf', `include ${file('empty.conf', '')}\n`.repeat(100));
  expect(() => parseKeepalivedFile(file('main.conf', text))).toThrow(message);
});

test('a keepalived include may have many wildcards', () => {
  file('a'.repeat(100), 'other');
  file(`${'a'.repeat(100)}b`, 'found');
  expect(parseKeepalivedFile(file('main.conf', `include ${'*a'.repeat(30)}*b`))).toMatchObject([{ keyword: 'found' }]);
});

test('agent metadata with deep nesting or a huge tag is invalid', () => {
  expect(parseMetadata('<a>'.repeat(50_000) + '</a>'.repeat(50_000))).toBeNull();
  expect(parseMetadata(`<a ${' '.repeat(MIB)}/>`)).toBeNull();
});

test('endless output from ssh is refused', async () => {
  await expect(new RemoteShell('alpha', { ssh: 'yes', sudo: false, withoutSsh: '' }).run('true')).rejects.toThrow(
    'limit of 2 MiB',
  );
});
