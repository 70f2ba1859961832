import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { FlightRecorder } from '../../../src/daemon/logging/recorder.js';
import { asRoot } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

describe('recorder', () => {
  it('the recorder asks for a new file after 64 MiB and keeps the last four files', async () => {
    const folder = createTempDirectory('recorder');
    try {
      let full = 0;
      const recorder = new FlightRecorder(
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
      removeDirectory(folder);
    }
  });

  it.skipIf(!asRoot)(
    'on a full disk, failed recordings do not displace earlier ones (needs root: a tmpfs)',
    async () => {
      const folder = createTempDirectory('recorder');
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'none', folder]);
      try {
        const errors: string[] = [];
        const recorder = new FlightRecorder(folder, vi.fn(), (error) =>
          errors.push((error as NodeJS.ErrnoException).code ?? ''),
        );
        writeFileSync(join(folder, 'recording-000001.jsonl'), 'x'.repeat(60 * 1024));
        for (let i = 1; i <= 5; i++) {
          recorder.begin('y'.repeat(20 * 1024));
          await vi.waitFor(() => expect(errors).toHaveLength(i));
        }
        await recorder.close();
        expect([new Set(errors), readdirSync(folder)]).toEqual([new Set(['ENOSPC']), ['recording-000001.jsonl']]);
      } finally {
        execFileSync('umount', [folder]);
        removeDirectory(folder);
      }
    },
  );

  it('30 s after a write error, the recorder requests one snapshot for a new file', () => {
    vi.useFakeTimers();
    try {
      let wanted = 0;
      const folder = join(tmpdir(), 'baton-no-such-directory');
      const recorder = new FlightRecorder(folder, () => wanted++, vi.fn());
      for (const start of ['one\n', 'two\n']) recorder.begin(start);
      vi.advanceTimersByTime(29_000);
      expect(wanted).toBe(0);
      vi.advanceTimersByTime(60_000);
      expect(wanted).toBe(1);
    } finally {
      vi.useRealTimers();
    }
  });

  it('the recorder reports a missing state directory without throwing', async () => {
    const errors: string[] = [];
    const recorder = new FlightRecorder(
      join(tmpdir(), 'baton-no-such-directory'),
      () => expect.unreachable(),
      (error) => errors.push((error as NodeJS.ErrnoException).code ?? ''),
    );
    expect(recorder.begin('start\n')).toBe(null);
    recorder.add('line\n');
    await recorder.close();
    expect(errors).toEqual(['ENOENT']);
  });
});
