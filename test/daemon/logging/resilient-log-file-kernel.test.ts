import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { LastingFile } from '../../src/daemon/lasting-file.js';
import { asRoot } from '../drivers/linux/inside.js';

describe('a lasting file', () => {
  let folder: string;
  let told: (string | null)[];
  const open = (): LastingFile =>
    new LastingFile('log', { path: folder }, (error) => told.push(error && error.message.split(':')[0]!), 10);
  const text = (): string => readFileSync(join(folder, 'log'), 'utf8');
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'baton-lasting-'));
    told = [];
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('writes what waited once it can again, and tells of each trouble once', async () => {
    mkdirSync(join(folder, 'log'));
    const file = open();
    for (const line of ['one\n', 'two\n']) file.write(line);
    await vi.waitFor(() => expect(told).toHaveLength(1));
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(told).toHaveLength(1);
    rmdirSync(join(folder, 'log'));
    await vi.waitFor(() => expect(text()).toBe('one\ntwo\n'));
    await vi.waitFor(() => expect(told.slice(1)).toEqual([null]));
    file.write('three\n');
    await file.close();
    expect(text()).toBe('one\ntwo\nthree\n');
    expect(told).toHaveLength(2);
  });

  it('begins a line of its own after one that was cut by a crash', async () => {
    appendFileSync(join(folder, 'log'), 'whole\nha');
    const file = open();
    for (const line of ['one\n', 'two\n']) file.write(line);
    await file.close();
    expect(text()).toBe('whole\nha\none\ntwo\n');
  });

  it('is closed although nothing can be written', async () => {
    mkdirSync(join(folder, 'log'));
    const file = open();
    for (const line of ['one\n', 'two\n']) file.write(line);
    await vi.waitFor(() => expect(told).toHaveLength(1));
    await file.close();
  });

  it.skipIf(!asRoot)('takes no half of a line for the whole on a full disk (needs root: a tmpfs)', async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16k', 'none', folder]);
    try {
      const file = open();
      const long = `${'x'.repeat(3000)}\n`;
      file.write(long);
      await vi.waitFor(() => expect(text()).toBe(long));
      // Of the last page that the file may have, one part is left for the next line.
      writeFileSync(join(folder, 'ballast'), 'b'.repeat(3 * 4096));
      file.write(`${'y'.repeat(3000)}\n`);
      await vi.waitFor(() => expect(told).toEqual(['ENOSPC']));
      file.write('after\n');
      rmSync(join(folder, 'ballast'));
      await vi.waitFor(() => expect(told).toEqual(['ENOSPC', null]));
      await file.close();
      const lines = text().split('\n');
      expect(lines.filter((line) => line.length === 3000)).toHaveLength(2);
      expect(lines.slice(-2)).toEqual(['after', '']);
    } finally {
      execFileSync('umount', [folder]);
    }
  });
});
