import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { stampRunDirectory, type BootStamp } from '../../../src/daemon/startup/boot-stamp.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const NOW: BootStamp = { boot: 'b', network: '1' };
const FOLDERS = ['hooks', 'programs'];
const FILES = ['boot.json', 'ledger.json', 'not-ours', 'switch.json'];
const ALL = [...FOLDERS, ...FILES].sort();

let runDir: string;
beforeEach(() => void (runDir = directoryForTest('stamp')));

function writeRecords(): void {
  for (const name of FOLDERS) mkdirSync(join(runDir, name), { recursive: true });
  for (const name of [...FILES, 'programs/1']) writeFileSync(join(runDir, name), '{}');
}

const records = (): string[] => readdirSync(runDir).filter((name) => name !== 'stamp.json');

test.each<[string, BootStamp | null, BootStamp, string[]]>([
  ['the same boot', NOW, NOW, ALL],
  ['a version that left no stamp', null, NOW, ALL],
  ['another boot', { ...NOW, boot: 'a' }, NOW, ['not-ours']],
  ['another network namespace', { ...NOW, network: '0' }, NOW, ['hooks', 'not-ours', 'programs']],
  ['a start that could not identify its network namespace', { boot: 'b' }, NOW, ALL],
  ['any boot, if the boot ID cannot be read', NOW, {}, ALL],
])('which records remain from %s', (_, before, now, kept) => {
  if (before !== null) stampRunDirectory(runDir, before);
  writeRecords();
  expect(stampRunDirectory(runDir, now)).toEqual([]);
  expect(records()).toEqual(kept);

  writeRecords();
  stampRunDirectory(runDir, now);
  expect(records()).toEqual(ALL);
  stampRunDirectory(runDir, { boot: 'c' });
  expect(records()).toEqual(['not-ours']);
});

test.each(['', '{', 'null', '7', '{"boot":1}'])('the damaged stamp "%s" removes nothing', (text) => {
  writeRecords();
  writeFileSync(join(runDir, 'stamp.json'), text);
  stampRunDirectory(runDir, NOW);
  expect(records()).toEqual(ALL);
});

test('a stamp of a later version stops the start', () => {
  writeFileSync(join(runDir, 'stamp.json'), '{"format":2}');
  expect(() => stampRunDirectory(runDir, NOW)).toThrow('has format 2');
});
