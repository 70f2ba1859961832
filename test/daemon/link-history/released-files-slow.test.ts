/**
 * Opens history files that version 0.4.0 has written in 30 hours, for six interfaces. The fifth minute lost half of its
 * probes. The archive also has `answer.json`, which is what that version answered about one path.
 */

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { DAY_MS, HOUR_MS, mergePoints, type LinkHistory } from '../../../src/client/link-history.js';
import { LinkHistoryLog } from '../../../src/daemon/link-history/history-log.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

const PATH = { from: 'node0/eth0', to: 'node1/eth0' };
let folder: string;
let released: LinkHistory;

beforeEach(() => {
  folder = createTempDirectory('links');
  execFileSync('tar', ['-xzf', fileURLToPath(new URL('written-by-0.4.0.tar.gz', import.meta.url)), '-C', folder]);
  released = JSON.parse(readFileSync(join(folder, 'answer.json'), 'utf8')) as LinkHistory;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now: released.until });
});
afterEach(() => {
  vi.useRealTimers();
  removeDirectory(folder);
});

async function readAfterStart(query: object): Promise<LinkHistory> {
  const history = new LinkHistoryLog(folder);
  const answer = await history.read(query);
  await history.close();
  return answer;
}

describe('the history files of 0.4.0', () => {
  test('open whole, including the rotated files and the hours that 0.4.0 did not show', async () => {
    expect(readdirSync(folder)).toContain('links.jsonl.1');
    expect(released.paths[0]!.points).toHaveLength(24 * 60);
    expect((await readAfterStart(PATH)).paths).toEqual(released.paths);
    const { paths } = await readAfterStart({ spanMs: 90 * DAY_MS });
    expect(paths).toHaveLength(30);
    for (const { points } of paths) {
      const total = mergePoints(points, 0);
      expect(total).toMatchObject({ spanMs: 30 * HOUR_MS, peakLossRatio: 0.5 });
      expect([total.spreadMs![0], total.spreadMs![4]]).toEqual([1, 7]);
    }
  });

  test('are imported once, even if the import is interrupted and batond starts several times', async () => {
    const interrupted = new LinkHistoryLog(folder);
    await Promise.all([expect(interrupted.read({})).rejects.toThrow('shutting down'), interrupted.close()]);
    await readAfterStart({});
    for (const stepMs of [HOUR_MS, DAY_MS]) {
      const { paths } = await readAfterStart({ ...PATH, spanMs: 2 * DAY_MS, stepMs });
      expect(mergePoints(paths[0]!.points, 0).spanMs).toBe(30 * HOUR_MS);
    }
  });
});
