import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Journal } from '../../src/daemon/journal.js';
import type { JournalEntry } from '../../src/status.js';

const entry = (cause: string): JournalEntry => ({ at: 5, event: 'operator', cause });
const fail = (error: Error | null): void => {
  if (error) throw error;
};

describe('journal', () => {
  let stateDir: string;
  beforeEach(() => (stateDir = mkdtempSync(join(tmpdir(), 'baton-journal-'))));
  afterEach(() => rmSync(stateDir, { recursive: true, force: true }));

  it('keeps entries over a restart, and passes over a line that was cut by a crash', async () => {
    const first = new Journal(stateDir, 'alpha', fail);
    first.add(entry('one'));
    await first.close();
    appendFileSync(join(stateDir, 'journal.jsonl'), '{"at":6,"event":"op');
    const second = new Journal(stateDir, 'alpha', fail);
    expect(second.last().map((line) => [line.node, line.cause])).toEqual([['alpha', 'one']]);
    await second.close();
  });

  it('is for its owner and group, also where it was there before', async () => {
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

  it('goes on in memory where the file of before cannot be read', async () => {
    mkdirSync(join(stateDir, 'journal.jsonl'));
    const told: string[] = [];
    const journal = new Journal(stateDir, 'alpha', (error) => told.push(String(error)));
    journal.add(entry('after'));
    await expect.poll(() => told[0]).toContain('it is not a file');
    expect(journal.last()).toHaveLength(1);
    await journal.close();
  });

  it('starts a line of its own after one that was cut', async () => {
    appendFileSync(join(stateDir, 'journal.jsonl'), '{"at":6,"event":"op');
    const journal = new Journal(stateDir, 'alpha', fail);
    journal.add(entry('after'));
    await journal.close();
    expect(readFileSync(join(stateDir, 'journal.jsonl'), 'utf8').split('\n').at(-2)).toContain('"after"');
    const again = new Journal(stateDir, 'alpha', fail);
    expect(again.last().map((line) => line.cause)).toEqual(['after']);
    await again.close();
  });

  it('tells followers each new entry, until they leave', async () => {
    const journal = new Journal(stateDir, 'alpha', fail);
    const heard: string[] = [];
    const leave = journal.follow((line) => heard.push(line.cause));
    journal.add(entry('one'));
    journal.flush();
    leave();
    journal.add(entry('two'));
    expect(heard).toEqual(['one']);
    expect(journal.last(1).map((line) => line.cause)).toEqual(['two']);
    await journal.close();
  });

  it.each([
    ['until none has come for a while', 2, 10 + 15],
    ['but not for long', 100, 60],
  ])('holds entries back %s, and they keep their time', async (_, count, toldAtMs) => {
    const journal = new Journal(stateDir, 'alpha', fail);
    const heard: { time: string; atMs: number }[] = [];
    vi.useFakeTimers({ now: 0, toFake: ['setTimeout', 'clearTimeout', 'Date', 'hrtime', 'performance'] });
    journal.follow(({ time }) => heard.push({ time, atMs: Date.now() }));
    for (let i = 0; i < count; i++) {
      journal.add(entry('one'));
      vi.advanceTimersByTime(10);
    }
    vi.runAllTimers();
    vi.useRealTimers();
    expect(heard[0]).toEqual({ time: new Date(0).toISOString(), atMs: toldAtMs });
    expect(heard).toHaveLength(count);
    await journal.close();
  });

  it('has the entries of the run before once, even when their file has gone since', async () => {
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
    ] as const)
      expect(journal.last(count).map((line) => line.cause)).toEqual(causes);
    await journal.close();
  });

  it('goes on in memory, and says so once, when the directory takes no files', async () => {
    const troubles: (Error | null)[] = [];
    const journal = new Journal('/sys/kernel', 'alpha', (error) => troubles.push(error));
    journal.add(entry('one'));
    await expect.poll(() => troubles.length).toBe(1);
    journal.add(entry('two'));
    expect(journal.last().map((line) => line.cause)).toEqual(['one', 'two']);
    await journal.close();
    expect(troubles).toHaveLength(1);
  });
});
