import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { HOUR_MS } from '../../../src/client/link-history.js';
import type { PathQualityStatus } from '../../../src/core/link-status.js';
import type { NetStatus } from '../../../src/core/status.js';
import { HISTORY_FILE_NAME, readLinkHistory } from '../../../src/daemon/link-history/history-file.js';
import { LinkHistoryLog } from '../../../src/daemon/link-history/history-log.js';
import { cleanPaths } from '../../render/text/lossy-status.js';

const PATH = { from: 'alpha/eth0', to: 'beta/eth0' };
type Counts = [sent: number, lost: number];
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-links-'));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
});

/** Runs a daemon's history for one sample of each of the counts. Null stands for a status request that fails. */
async function run(
  samples: (Counts | null)[],
  paths: PathQualityStatus[] = cleanPaths(Object.values(PATH)),
): Promise<void> {
  let taken = 0;
  const log = new LinkHistoryLog(folder, () => {
    const counts = samples[taken++];
    if (!counts) return Promise.reject(new Error('batond is shutting down'));
    const quality = { paths: paths.map((path) => ({ ...path, sent: counts[0], lost: counts[1] })) };
    // Two networks share a standby, and so report the same paths.
    return Promise.resolve({ now: Date.now(), nets: [{ quality }, { quality }] as NetStatus[] });
  });
  await vi.advanceTimersByTimeAsync(10_000 + (samples.length - 1) * 60_000);
  await log.close();
  expect(taken).toBe(samples.length);
}

async function losses(query: object = PATH): Promise<number[]> {
  const { paths } = await readLinkHistory(folder, query, Date.now());
  return paths[0]?.points.map(({ lossRatio }) => lossRatio) ?? [];
}

// prettier-ignore
test.each<[string, (Counts | null)[], number[]]>([
  ['ignores the loss before the first sample', [[900, 90], [930, 90], [1030, 95]], [0, 0.05]],
  ['follows counters that restart', [[900, 90], [20, 2]], [0.1]],
  ['does not count a late frame twice', [[0, 0], [100, 2], [200, 1], [300, 2]], [0.02, 0, 0]],
  ['has no point for a minute without probes', [[0, 0], [30, 0], [30, 0]], [0]],
  ['continues after a failed status request', [[0, 0], null, [50, 5]], [0.1]],
])('the history %s', async (_, samples, expected) => {
  await run(samples);
  expect(await losses()).toEqual(expected);
});

const HALF_LOST: Counts[] = [
  [0, 0],
  [30, 15],
];

test('an hour is averaged over time, so that a test with many probes does not dominate it', async () => {
  await run([
    [0, 0],
    [30, 0],
    [6030, 1200],
  ]);
  const { paths } = await readLinkHistory(folder, {}, Date.now());
  expect(paths).toHaveLength(2);
  expect(paths[0]!.points).toEqual([
    { at: Date.now(), spanMs: 120_000, lossRatio: 0.1, peakLossRatio: 0.2, roundTripMs: 0.21, jitterMs: 0.03 },
  ]);
});

test('the history survives a restart, damaged lines and another format, and ends after a day', async () => {
  await run(HALF_LOST);
  const file = join(folder, HISTORY_FILE_NAME);
  const line = readFileSync(file, 'utf8').replace(/"at":\d+/, `"at":${Date.now() - 1}`);
  const damage = [
    ['"format":1', '"format":2'],
    ['[0,1,', '[0,9,'],
    ['0.5', '"x"'],
    ['0.5', '7'],
    ['"nics"', '"n"'],
  ];
  appendFileSync(
    file,
    `${damage.map(([good, bad]) => line.replace(good!, bad!)).join('')}null\n\0\0${line.slice(0, 40)}`,
  );
  await run([
    [0, 0],
    [30, 3],
  ]);
  expect(await losses()).toEqual([0.5, 0.1]);
  vi.advanceTimersByTime(24 * HOUR_MS - 1);
  expect(await losses()).toEqual([0.1]);
});

test('a file that can be neither written nor read causes no error', async () => {
  mkdirSync(join(folder, HISTORY_FILE_NAME));
  await run(HALF_LOST);
  expect(await losses()).toEqual([]);
});

test(
  'a large cluster keeps a whole day in bounded space, and the peak of a bad minute',
  { timeout: 120_000 },
  async () => {
    const nics = Array.from({ length: 14 }, (_, i) => `node${i}/eth0`);
    const minutes = 36 * 60;
    await run(
      Array.from({ length: minutes }, (_, i) => [30 * i, i < minutes - 100 ? 0 : 15]),
      cleanPaths(nics),
    );
    const bytes = readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0);
    expect(readdirSync(folder)).toContain(`${HISTORY_FILE_NAME}.4`);
    expect(bytes).toBeLessThan(5.5e6);
    const { points } = (await readLinkHistory(folder, { from: nics[0]!, to: nics[1]! }, Date.now())).paths[0]!;
    expect(points.reduce((sum, { spanMs }) => sum + spanMs, 0)).toBeGreaterThanOrEqual(24 * HOUR_MS);
    expect(points.map(({ peakLossRatio }) => peakLossRatio).filter(Boolean)).toEqual([0.5]);
  },
);
