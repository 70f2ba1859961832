/** Opens history files that the code of version 0.4.0 has written. */

import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { DAY_MS, HOUR_MS, mergePoints, MINUTE_MS, type LinkHistory } from '../../../src/client/link-history.js';
import { LinkHistoryLog } from '../../../src/daemon/link-history/history-log.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { buildRelease, whyReleasesUnavailable } from '../../release.js';
import { cleanPaths } from '../../render/text/lossy-status.js';

const NICS = Array.from({ length: 6 }, (_, i) => `node${i}/eth0`);
const PATH = { from: NICS[0]!, to: NICS[1]! };
let folder: string;

beforeEach(() => {
  folder = createTempDirectory('links');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now: Date.now() - 4 * DAY_MS });
});
afterEach(() => {
  vi.useRealTimers();
  removeDirectory(folder);
});

/** Runs the release's history, in which the fifth minute loses half of its probes. Returns its answer about one path. */
async function runRelease(minutes: number): Promise<LinkHistory> {
  const file = join(dirname(buildRelease('0.4.0')), '../dist/src/daemon/link-history/history-log.js');
  const released = (await import(file)) as { LinkHistoryLog: new (...args: unknown[]) => LinkHistoryLog };
  let minute = -1;
  const log = new released.LinkHistoryLog(folder, () => {
    const counts = { sent: 30 * ++minute, lost: minute < 5 ? 0 : 15, roundTripMs: 1 + (minute % 7) };
    const paths = cleanPaths(NICS).map((path) => ({ ...path, ...counts }));
    return Promise.resolve({ now: Date.now(), nets: [{ quality: { paths } }] });
  });
  await vi.advanceTimersByTimeAsync(10_000 + minutes * MINUTE_MS);
  await log.close();
  return log.read(PATH);
}

async function readAfterStart(query: object): Promise<LinkHistory> {
  const history = new LinkHistoryLog(folder);
  const answer = await history.read(query);
  await history.close();
  return answer;
}

describe.skipIf(whyReleasesUnavailable() !== null)('the history files of 0.4.0', () => {
  test('open whole, including the rotated files and the hours that 0.4.0 did not show', async () => {
    const released = await runRelease(30 * 60);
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

  test('are imported once, even if the import is interrupted or the node is downgraded for a while', async () => {
    await runRelease(90);
    const interrupted = new LinkHistoryLog(folder);
    await Promise.all([expect(interrupted.read({})).rejects.toThrow('shutting down'), interrupted.close()]);
    await readAfterStart({});
    await runRelease(30);
    for (const stepMs of [MINUTE_MS, DAY_MS]) {
      const { paths } = await readAfterStart({ ...PATH, stepMs });
      expect(mergePoints(paths[0]!.points, 0).spanMs).toBe(2 * HOUR_MS);
    }
  });
});
