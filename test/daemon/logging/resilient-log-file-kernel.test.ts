import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { ResilientLogFile } from '../../../src/daemon/logging/resilient-log-file.js';
import { asRoot } from '../../drivers/linux/inside.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

describe('an append-only file that retries writes', () => {
  let folder: string;
  let errors: (string | null)[];
  const open = (): ResilientLogFile =>
    new ResilientLogFile('log', { path: folder }, (error) => errors.push(error && error.message.split(':')[0]!), 10);
  const text = (): string => readFileSync(join(folder, 'log'), 'utf8');
  beforeEach(() => {
    folder = directoryForTest('lasting');
    errors = [];
  });

  it('an append-only file writes its buffered lines once it can, and reports each error once', async () => {
    mkdirSync(join(folder, 'log'));
    const file = open();
    for (const line of ['one\n', 'two\n']) file.write(line);
    await vi.waitFor(() => expect(errors).toHaveLength(1));
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(errors).toHaveLength(1);
    rmdirSync(join(folder, 'log'));
    await vi.waitFor(() => expect(text()).toBe('one\ntwo\n'));
    await vi.waitFor(() => expect(errors.slice(1)).toEqual([null]));
    file.write('three\n');
    await file.close();
    expect(text()).toBe('one\ntwo\nthree\n');
    expect(errors).toHaveLength(2);
  });

  it('an append-only file starts a new line after one that a crash truncated', async () => {
    appendFileSync(join(folder, 'log'), 'whole\nha');
    const file = open();
    for (const line of ['one\n', 'two\n']) file.write(line);
    await file.close();
    expect(text()).toBe('whole\nha\none\ntwo\n');
  });

  it('an append-only file can be closed even if nothing can be written', async () => {
    mkdirSync(join(folder, 'log'));
    const file = open();
    for (const line of ['one\n', 'two\n']) file.write(line);
    await vi.waitFor(() => expect(errors).toHaveLength(1));
    await file.close();
  });

  it.skipIf(!asRoot)(
    'an append-only file rewrites a line that a full disk cut short (needs root: a tmpfs)',
    async () => {
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16k', 'none', folder]);
      try {
        const file = open();
        const long = `${'x'.repeat(3000)}\n`;
        file.write(long);
        await vi.waitFor(() => expect(text()).toBe(long));
        // The ballast leaves only part of the file's last page for the next line.
        writeFileSync(join(folder, 'ballast'), 'b'.repeat(3 * 4096));
        file.write(`${'y'.repeat(3000)}\n`);
        await vi.waitFor(() => expect(errors).toEqual(['ENOSPC']));
        file.write('after\n');
        rmSync(join(folder, 'ballast'));
        await vi.waitFor(() => expect(errors).toEqual(['ENOSPC', null]));
        await file.close();
        const lines = text().split('\n');
        expect(lines.filter((line) => line.length === 3000)).toHaveLength(2);
        expect(lines.slice(-2)).toEqual(['after', '']);
      } finally {
        execFileSync('umount', [folder]);
      }
    },
  );
});
