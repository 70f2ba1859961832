/** The report from lines that are written here, and the file in which they are kept. */
import { appendFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { plain } from '../../src/cli/output/paint.js';
import type { JournalLine } from '../../src/client/document.js';
import { DAY_MS } from '../../src/config/days.js';
import { Journal } from '../../src/daemon/journal.js';
import { pageOfReport } from '../../src/report/page.js';
import { reckon } from '../../src/report/reckoning.js';
import { reportText } from '../../src/report/text.js';
import { readUptimeLog, type UptimeLine } from '../../src/report/uptime-file.js';

const T = Date.parse('2026-06-01T00:00Z');

/** `wall`: what the wall clock said, from T. */
const stamp = (at: number, wall = at) => ({ at, node: 'alpha', time: new Date(T + wall).toISOString() });
const started = (at: number, wall = at): JournalLine => ({ ...stamp(at, wall), event: 'node-started', cause: '' });
const alive = (at: number, wall = at): UptimeLine => ({ ...stamp(at, wall), event: 'alive' });
const service = (at: number, to: string, cause: string, more: object = {}): JournalLine => ({
  ...{ ...stamp(at), event: 'service', package: 'web', to, cause, evidence: {} },
  ...more,
});
const served = (at: number, peer: string, cause: string, more: object = {}) =>
  service(at, 'served', cause, { peer, evidence: { epoch: peer }, ...more });
const SERVED = [started(0), served(0, 'alpha', 'first-placement')];
const MOVING = [...SERVED, service(4000, 'halting', 'operator')];
const web = (lines: UptimeLine[], now: number, from = -Infinity, to = Infinity) =>
  reckon(lines, { from: T + from, to: T + to, now: T + now }).packages[0]!;

test.each([-DAY_MS, 0, DAY_MS])(
  'a wall clock that is set by %i ms during an outage does not change its length',
  (by) => {
    const lines = [...MOVING, served(5000, 'beta', 'operator', stamp(5000, 5000 + by)), alive(10_000, 10_000 + by)];
    expect(web(lines, 10_000 + by)).toMatchObject({ servedMs: 9000, outMs: 1000, unknownMs: 0, uptime: 0.9 });
  },
);

test('the time between two runs is unknown, and is none if the clock was set back', () => {
  const again = (wall: number) => [started(0, wall), served(0, 'alpha', '', stamp(0, wall)), alive(1000, wall + 1000)];
  const first = [...SERVED, alive(5000)];
  expect(web([...first, ...again(8000)], 9000)).toMatchObject({ servedMs: 6000, unknown: [{ ms: 3000 }], moves: [] });
  expect(web([...first, ...again(2000)], 3000)).toMatchObject({ servedMs: 6000, unknownMs: 0 });
});

test('an outage counts as far as it lies within the period', () => {
  const lines = [...MOVING, served(5000, 'beta', 'operator'), alive(10_000)];
  expect(web(lines, 10_000, 4600)).toMatchObject({ outages: [{ ms: 400 }], moves: [{ from: 'alpha', to: 'beta' }] });
  expect(web(lines, 10_000, 0, 4100)).toMatchObject({ outages: [{ ms: 100 }], moves: [] });
  expect(web(lines, 10_000, 6000)).toMatchObject({ outages: [], uptime: 1 });
});

test('an outage that has not ended says so', () => {
  expect(web([...MOVING, alive(9000)], 9000).outages).toMatchObject([{ ms: 5000, lasts: true, bound: 'at-least' }]);
});

test('a package that left the cluster file before the period is not listed', () => {
  expect(web([...SERVED, service(1000, 'halted', 'new-file'), alive(2000)], 9000, 1500)).toBeUndefined();
});

test('what others wrote reaches neither terminal nor page as it is', () => {
  const text = '<img src=x>\u001b[2J\nforged';
  const lines = [...MOVING, service(4500, '', 'announced', { event: 'drill', evidence: { text } })];
  const report = { ...reckon(lines, { from: 0, to: Infinity, now: T + 5000 }), unreadLines: 0 };
  const shown = reportText(report, plain, 10).find((line) => line.includes('forged'))!;
  expect(shown).toContain('unfinished');
  expect([...shown].filter((character) => character < ' ')).toEqual([]);
  expect(pageOfReport(report)).toContain('&lt;img src=x&gt;');
});

test('the uptime log outlives restarts and rotation, takes no output, and passes over what is damaged', async () => {
  const stateDir = mkdtempSync(join(tmpdir(), 'baton-uptime-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  const path = join(stateDir, 'uptime.jsonl');
  const run = async (cause: string) => {
    const journal = new Journal(stateDir, 'alpha', () => undefined);
    for (const event of ['node-started', 'output'] as const) journal.add({ at: 1, event, cause });
    await journal.close();
  };
  await run('one');
  appendFileSync(path, `null\n{"format":2}\n{"format":1,"at":${' '.repeat(6_000_000)}`);
  await run('two');
  expect(existsSync(`${path}.1`)).toBe(true);
  const { lines, unread } = await readUptimeLog(stateDir);
  expect(lines.map((line) => ('cause' in line ? line.cause : line.event))).toEqual(['one', 'alive', 'two', 'alive']);
  expect(unread).toBe(3);
});
