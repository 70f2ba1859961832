import { appendFileSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { JournalEntry } from '../../../src/core/status.js';
import { Journal } from '../../../src/daemon/logging/journal.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const entry = (cause: string): JournalEntry => ({ at: 5, event: 'operator', cause });
const fail = (error: Error | null): void => {
  if (error) throw error;
};

describe('the event log', () => {
  let stateDir: string;
  beforeEach(() => (stateDir = directoryForTest('journal')));

  it('the event log survives a restart and skips a line truncated by a crash', async () => {
    const first = new Journal(stateDir, 'alpha', fail);
    first.add(entry('one'));
    await first.close();
    appendFileSync(join(stateDir, 'journal.jsonl'), '{"at":6,"event":"op');
    const second = new Journal(stateDir, 'alpha', fail);
    expect(second.last().map((line) => [line.node, line.cause])).toEqual([['alpha', 'one']]);
    await second.close();
  });

  it('the event log file is accessible only to its owner and group, even if it already existed', async () => {
    const path = join(stateDir, 'journal.jsonl');
    for (const before of [0o644, null]) {
      if (before !== null) writeFileSync(path, '', { mode: before });
      const journal = new Journal(stateDir, 'alpha', fail);
      journal.add(entry('one'));
      await journal.close();
      expect(statSync(path).mode & 0o007).toBe(0);
      rmSync(path);
    }
  });

  it('the event log continues in memory if the existing file cannot be read', async () => {
    mkdirSync(join(stateDir, 'journal.jsonl'));
    const errors: string[] = [];
    const journal = new Journal(stateDir, 'alpha', (error) => errors.push(String(error)));
    journal.add(entry('after'));
    await expect.poll(() => errors[0]).toContain('it is not a file');
    expect(journal.last()).toHaveLength(1);
    await journal.close();
  });

  it('the event log starts a new line after a truncated one', async () => {
    appendFileSync(join(stateDir, 'journal.jsonl'), '{"at":6,"event":"op');
    const journal = new Journal(stateDir, 'alpha', fail);
    journal.add(entry('after'));
    await journal.close();
    expect(readFileSync(join(stateDir, 'journal.jsonl'), 'utf8').split('\n').at(-2)).toContain('"after"');
    const again = new Journal(stateDir, 'alpha', fail);
    expect(again.last().map((line) => line.cause)).toEqual(['after']);
    await again.close();
  });

  it('the event log delivers each new entry to subscribers until they unsubscribe', async () => {
    const journal = new Journal(stateDir, 'alpha', fail);
    const received: string[] = [];
    const leave = journal.follow((line) => received.push(line.cause));
    journal.add(entry('one'));
    journal.flush();
    leave();
    journal.add(entry('two'));
    expect(received).toEqual(['one']);
    expect(journal.last(1).map((line) => line.cause)).toEqual(['two']);
    await journal.close();
  });

  it.each([
    ['until there is a pause', 2, 10 + 15],
    ['for a limited time under a steady stream', 100, 60],
  ])('the event log buffers entries %s, and they keep their timestamps', async (_, count, flushedAtMs) => {
    const journal = new Journal(stateDir, 'alpha', fail);
    const received: { time: string; atMs: number }[] = [];
    vi.useFakeTimers({ now: 0, toFake: ['setTimeout', 'clearTimeout', 'Date', 'hrtime', 'performance'] });
    journal.follow(({ time }) => received.push({ time, atMs: Date.now() }));
    for (let i = 0; i < count; i++) {
      journal.add(entry('one'));
      vi.advanceTimersByTime(10);
    }
    vi.runAllTimers();
    vi.useRealTimers();
    expect(received[0]).toEqual({ time: new Date(0).toISOString(), atMs: flushedAtMs });
    expect(received).toHaveLength(count);
    await journal.close();
  });

  it("the event log lists the previous run's entries once, even if their file has since been deleted", async () => {
    const path = join(stateDir, 'journal.jsonl');
    writeFileSync(path, `${JSON.stringify(entry('before'))}\n`);
    const journal = new Journal(stateDir, 'alpha', fail);
    journal.add(entry('after'));
    await expect.poll(() => readFileSync(path, 'utf8')).toContain('after');
    rmSync(path);
    for (const [count, causes] of [
      [0, []],
      [1, ['after']],
      [2, ['before', 'after']],
      [undefined, ['before', 'after']],
    ] as const) {
      expect(journal.last(count).map((line) => line.cause)).toEqual(causes);
    }
    await journal.close();
  });

  it('the event log continues in memory and reports the error once if its directory is not writable', async () => {
    const errors: (Error | null)[] = [];
    const journal = new Journal('/sys/kernel', 'alpha', (error) => errors.push(error));
    journal.add(entry('one'));
    await expect.poll(() => errors.length).toBe(1);
    journal.add(entry('two'));
    expect(journal.last().map((line) => line.cause)).toEqual(['one', 'two']);
    await journal.close();
    expect(errors).toHaveLength(1);
  });
});
