import { appendFileSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import {
  DAY_MS,
  HOUR_MS,
  mergePoints,
  MINUTE_MS,
  type LinkHistoryPoint,
  type LinkHistoryQuery,
} from '../../../src/client/link-history.js';
import type { PathQualityStatus, PathTableStatus } from '../../../src/core/reporting/link-status.js';
import { HISTORY_FOLDER, LinkHistoryLog } from '../../../src/daemon/link-history/history-log.js';
import { ANSWER_POINTS_MAX } from '../../../src/daemon/link-history/query.js';
import { encodeRecord } from '../../../src/daemon/link-history/record.js';
import { Tier, TIER_BYTES_MAX, TIERS } from '../../../src/daemon/link-history/tier.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { cleanPaths } from '../../render/text/lossy-status.js';
import { storeFullHistory } from './stored-history.js';

const PATH = { from: 'alpha/eth0', to: 'beta/eth0' };
const START = Date.UTC(2026, 0, 1);
type Row = Partial<PathQualityStatus> | null;
const DEAD: Row = { state: 'dead', lossRatio: 1 };
const UNKNOWN: Row = null;
let folder: string;
let history: LinkHistoryLog;
let now: number;
let probes: number;

beforeEach(() => {
  folder = createTempDirectory('links');
  history = new LinkHistoryLog(folder);
  now = START;
  probes = 0;
});
afterEach(() => {
  vi.useRealTimers();
  removeDirectory(folder);
});

function tableWith(row: Row): PathTableStatus {
  const clean = { ...cleanPaths(Object.values(PATH))[0]!, lastRoundTripMs: 0.21 };
  const quality = { paths: row === UNKNOWN ? [] : [{ ...clean, sent: (probes += 3), ...row }] };
  // Two networks share a standby, and so report the same paths.
  return { now: now - START, nets: ['a', 'b'].map((name) => ({ name, quality })) };
}

async function sample(rows: readonly Row[]): Promise<void> {
  for (const row of rows) {
    now += 5000;
    await history.add(tableWith(row), now);
  }
}

const minutes = (count: number, row: Row = {}): Row[] => Array.from({ length: 12 * count }, () => row);
const pointsOf = async (query: LinkHistoryQuery = {}): Promise<LinkHistoryPoint[]> =>
  (await history.read({ ...PATH, ...query }, now)).paths[0]?.points ?? [];
const losses = async (query: LinkHistoryQuery = {}): Promise<number[]> =>
  (await pointsOf(query)).map(({ lossRatio }) => lossRatio);
const measuredMs = async (query: LinkHistoryQuery): Promise<number> => mergePoints(await pointsOf(query), now).spanMs;
const fileSizes = (): number[] =>
  readdirSync(join(folder, HISTORY_FOLDER)).map((name) => statSync(join(folder, HISTORY_FOLDER, name)).size);

async function restart(): Promise<void> {
  await history.close(now);
  history = new LinkHistoryLog(folder);
}

describe('the samples', () => {
  // prettier-ignore
  test.each<[string, [sent: number, lost: number][], number[]]>([
    ['ignore the loss of the distant past', [[900, 90], [930, 90], [1030, 95]], [0, 0, 0.05]],
    ['follow counters that restart', [[900, 90], [20, 2]], [0, 0.1]],
    ['do not count a late frame twice', [[0, 0], [100, 2], [200, 1], [300, 2]], [0.02, 0, 0]],
    ['wait for the next probe', [[0, 0], [30, 0], [30, 0]], [0]],
  ])('%s', async (_, counts, expected) => {
    await sample(counts.map(([sent, lost]) => ({ sent, lost })));
    expect(await losses({ stepMs: 5000 })).toEqual(expected);
  });

  test('begin within seconds, and continue after a request that fails', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now });
    const readTable = vi.fn(() => Promise.resolve(tableWith({}))).mockRejectedValueOnce(new Error('stopping'));
    history = new LinkHistoryLog(folder, readTable);
    await vi.advanceTimersByTimeAsync(4000);
    expect((await history.read({})).paths).toMatchObject([{ ...PATH, points: [{ roundTripMs: 0.21 }] }]);
    await history.close();
  });

  test('record a dead path as total loss without a latency, and an unknown one not at all', async () => {
    await sample([...minutes(1), ...minutes(1, DEAD), ...minutes(1, UNKNOWN), ...minutes(1)]);
    const points = await pointsOf();
    expect(points.map(({ at, lossRatio }) => [(at - START) / MINUTE_MS, lossRatio])).toEqual([
      [1, 0],
      [2, 1],
      [4, 0],
    ]);
    expect(points[1]).toEqual({ at: START + 2 * MINUTE_MS, spanMs: MINUTE_MS, lossRatio: 1, peakLossRatio: 1 });
  });

  test('count the silence before a path is declared dead as loss', async () => {
    await sample([{ sent: 9 }, { sent: 9 }, DEAD]);
    expect((await pointsOf({ stepMs: 5000 })).at(-1)).toMatchObject({ spanMs: 10_000, lossRatio: 1 });
  });

  test('are averaged over time, so that a test with many probes does not dominate a minute', async () => {
    await sample([...minutes(1), ...minutes(1).slice(1), { sent: 6069, lost: 3600 }]);
    expect((await pointsOf())[1]).toMatchObject({ spanMs: MINUTE_MS, lossRatio: 0.05, peakLossRatio: 0.05 });
  });

  test('give the spread of the round-trip time', async () => {
    await sample([...minutes(1), ...[9, 1, 2, 3, 4, 80, 5, 6, 7, 8, 10, 11].map((ms) => ({ lastRoundTripMs: ms }))]);
    expect((await pointsOf())[1]!.spreadMs).toEqual([1, 3, 6, 9, 80]);
  });
});

test('every resolution has the whole time once, with the worst loss and latency, even after a crash', async () => {
  await sample([...minutes(7), DEAD, { lastRoundTripMs: 80 }, ...minutes(400)]);
  // The daemon is killed, and loses the two samples of its current minute.
  history = new LinkHistoryLog(folder);
  await sample(minutes(31));
  for (const stepMs of [5000, 2 * MINUTE_MS, HOUR_MS, 2 * HOUR_MS, DAY_MS]) {
    const total = mergePoints(await pointsOf({ stepMs }), now);
    // The first sample of each run counts for one second instead of five.
    expect(total).toMatchObject({ spanMs: now - START - 18_000, peakLossRatio: 1 });
    expect(total.spreadMs).toEqual([0.21, 0.21, 0.21, 0.21, 80]);
    expect(total.lossRatio * total.spanMs).toBeCloseTo(5000, -2);
  }
});

test('the history survives a restart, damaged lines and an unknown format', async () => {
  await sample(minutes(1, DEAD));
  await restart();
  const file = join(folder, HISTORY_FOLDER, '1m-2026-01-01T00.jsonl');
  const line = readFileSync(file, 'utf8').replace(/"at":\d+/, `"at":${now - 1}`);
  const damage = [
    ['"format":2', '"format":3'],
    ['[0,1,', '[0,9,'],
    ['1]]', '"x"]]'],
    ['1]]', '7]]'],
    [',1]]', ']]'],
    ['"nics"', '"n"'],
  ];
  const damaged = damage.map(([good, bad]) => line.replace(good!, bad!));
  appendFileSync(file, `${damaged.join('')}null\n\0\0${line.slice(0, 60)}`);
  await sample(minutes(1));
  await restart();
  expect(await losses()).toEqual([1, 0]);
  expect((await history.read({}, now)).paths).toMatchObject([{ points: [{ spanMs: 112_000 }] }]);
});

test('minutes wait in memory while they cannot be written', async () => {
  writeFileSync(join(folder, HISTORY_FOLDER), '');
  await sample(minutes(25));
  expect(await losses()).toHaveLength(25);
  rmSync(join(folder, HISTORY_FOLDER));
  await sample(minutes(1));
  await restart();
  expect(await measuredMs({ stepMs: HOUR_MS })).toBe(26 * MINUTE_MS - 4000);
});

test.each([
  ['ahead', 3650 * DAY_MS],
  ['back', -3650 * DAY_MS],
])('a clock that jumps ten years %s for a while erases nothing', async (_, jumpMs) => {
  await sample(minutes(25));
  for (const stepMs of [jumpMs, -jumpMs]) {
    await restart();
    now += stepMs;
    await sample(minutes(25));
  }
  for (const stepMs of [MINUTE_MS, HOUR_MS]) expect(await measuredMs({ stepMs })).toBe(50 * MINUTE_MS - 8000);
});

test('a dead minute is still known after 120 days, when only coarse records of it remain', async () => {
  const lines = Array.from({ length: 120 }, (_, i) => {
    const [at, loss] = [START + i * DAY_MS + HOUR_MS, Number(i === 0)];
    const point = { at, spanMs: MINUTE_MS, lossRatio: loss, peakLossRatio: loss };
    return encodeRecord({ at, points: [{ ...PATH, point }] });
  });
  await new Tier(join(folder, HISTORY_FOLDER), TIERS[0]!).append(lines);
  now += 120 * DAY_MS + 1;
  expect(await losses({ spanMs: 121 * DAY_MS })).toEqual([1, ...lines.slice(1).map(() => 0)]);
  expect(readdirSync(join(folder, HISTORY_FOLDER)).filter((name) => name.includes('2026-01-01'))).toEqual([]);
  await expect(history.read({ spanMs: 401 * DAY_MS }, now)).rejects.toThrow('spanMs must be at most');
});

test('272 paths keep 90 days in bounded space, and a query lets other work run', async () => {
  await storeFullHistory(folder, 17, now);
  expect(fileSizes().reduce((sum, size) => sum + size)).toBeGreaterThan(6 * TIER_BYTES_MAX);
  let turns = 0;
  let counter = setImmediate(function count() {
    turns++;
    counter = setImmediate(count);
  });
  const { paths, stepMs } = await history.read({ spanMs: 90 * DAY_MS, stepMs: 1000 }, now);
  clearImmediate(counter);
  expect(turns).toBeGreaterThan(10);
  expect(fileSizes().reduce((sum, size) => sum + size)).toBeLessThanOrEqual(4 * TIER_BYTES_MAX);
  expect(paths).toHaveLength(272);
  expect(paths.length * paths[0]!.points.length).toBeLessThanOrEqual(ANSWER_POINTS_MAX);
  expect(stepMs).toBeLessThan(DAY_MS);
  expect(mergePoints(paths[0]!.points, now).spanMs).toBeGreaterThan(89.9 * DAY_MS);
});

test('clean minutes are written three at a time, and a minute with loss at once', async () => {
  const hasWritten: boolean[] = [];
  await sample(minutes(2));
  for (const row of [{}, {}, {}, DEAD, {}]) {
    const before = fileSizes().join();
    await sample(minutes(1, row));
    hasWritten.push(fileSizes().join() !== before);
  }
  // A minute ends with the first sample of the next.
  expect(hasWritten).toEqual([false, false, true, false, true]);
});
