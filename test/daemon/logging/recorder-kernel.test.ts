import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { Recorder } from '../../src/daemon/recorder.js';
import { asRoot } from '../drivers/linux/inside.js';

describe('recorder', () => {
  it('goes on in a new file past 64 MiB, and keeps four', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'baton-recorder-'));
    try {
      let full = 0;
      const recorder = new Recorder(
        folder,
        () => full++,
        (error) => expect(error).toBeNull(),
      );
      for (let i = 1; i <= 6; i++) recorder.begin(`start ${i}\n`);
      const written = (): number => statSync(join(folder, 'recording-000006.jsonl')).size;
      for (let i = 1; i <= 8; i++) {
        recorder.add('x'.repeat(8 * 1024 * 1024));
        await vi.waitFor(() => expect(written()).toBeGreaterThan(i * 8 * 1024 * 1024), { timeout: 20_000 });
      }
      recorder.add('y');
      expect(full).toBe(1);
      await recorder.close();
      expect(readdirSync(folder).sort()).toEqual([3, 4, 5, 6].map((i) => `recording-00000${i}.jsonl`));
      expect(readFileSync(join(folder, 'recording-000005.jsonl'), 'utf8')).toBe('start 5\n');
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it.skipIf(!asRoot)(
    'on a full disk no try takes the place of what was recorded before (needs root: a tmpfs)',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'baton-recorder-'));
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'none', folder]);
      try {
        const told: string[] = [];
        const recorder = new Recorder(folder, vi.fn(), (error) =>
          told.push((error as NodeJS.ErrnoException).code ?? ''),
        );
        writeFileSync(join(folder, 'recording-000001.jsonl'), 'x'.repeat(60 * 1024));
        for (let i = 1; i <= 5; i++) {
          recorder.begin('y'.repeat(20 * 1024));
          await vi.waitFor(() => expect(told).toHaveLength(i));
        }
        await recorder.close();
        expect([new Set(told), readdirSync(folder)]).toEqual([new Set(['ENOSPC']), ['recording-000001.jsonl']]);
      } finally {
        execFileSync('umount', [folder]);
        rmSync(folder, { recursive: true });
      }
    },
  );

  it('wants a snapshot for a new file half a minute after trouble, once', () => {
    vi.useFakeTimers();
    try {
      let wanted = 0;
      const folder = join(tmpdir(), 'baton-no-such-directory');
      const recorder = new Recorder(folder, () => wanted++, vi.fn());
      for (const start of ['one\n', 'two\n']) recorder.begin(start);
      vi.advanceTimersByTime(29_000);
      expect(wanted).toBe(0);
      vi.advanceTimersByTime(60_000);
      expect(wanted).toBe(1);
    } finally {
      vi.useRealTimers();
    }
  });

  it('tells that the state directory is gone, and ends nothing', async () => {
    const told: string[] = [];
    const recorder = new Recorder(
      join(tmpdir(), 'baton-no-such-directory'),
      () => expect.unreachable(),
      (error) => told.push((error as NodeJS.ErrnoException).code ?? ''),
    );
    expect(recorder.begin('start\n')).toBe(null);
    recorder.add('line\n');
    await recorder.close();
    expect(told).toEqual(['ENOENT']);
  });
});
