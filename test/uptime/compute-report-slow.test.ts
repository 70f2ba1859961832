/** Tests the uptime report with hand-written log entries, and the file that stores those entries. */

import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DAY_MS } from '../../src/config/values/duration.js';
import type { DaemonStatus, JournalLine } from '../../src/core/reporting/daemon-status.js';
import { Journal } from '../../src/daemon/logging/journal.js';
import { noColors } from '../../src/render/text/colors.js';
import { computeReport } from '../../src/uptime/compute-report.js';
import { renderReportPage } from '../../src/uptime/page.js';
import { formatReport } from '../../src/uptime/text.js';
import { isUptimeLogCurrent, readUptimeLog, type UptimeLogEntry } from '../../src/uptime/uptime-file.js';
import { directoryForTest } from '../kit/scoped-directory.js';

const T = Date.parse('2026-06-01T00:00Z');

/** Builds a timestamp. `wall` is the wall-clock time as an offset from `T`. */
const stamp = (at: number, wall = at) => ({ at, node: 'alpha', time: new Date(T + wall).toISOString() });
const started = (at: number, wall = at): JournalLine => ({ ...stamp(at, wall), event: 'node-started', cause: '' });
const alive = (at: number, wall = at): UptimeLogEntry => ({ ...stamp(at, wall), event: 'alive' });
const service = (at: number, to: string, cause: string, more: object = {}): JournalLine => ({
  ...stamp(at),
  event: 'service',
  package: 'web',
  to,
  cause,
  evidence: {},
  ...more,
});
const served = (at: number, peer: string, cause: string, more: object = {}) =>
  service(at, 'served', cause, { peer, evidence: { epoch: peer }, ...more });
const SERVED = [started(0), served(0, 'alpha', 'first-placement')];
const MOVING = [...SERVED, service(4000, 'halting', 'operator')];
const web = (lines: UptimeLogEntry[], now: number, from = -Infinity, to = Infinity) =>
  computeReport(lines, { from: T + from, to: T + to, now: T + now }).packages[0]!;

test.each([-DAY_MS, 0, DAY_MS])(
  'changing the wall clock by %i ms during an outage does not change the length of the outage',
  (by) => {
    const lines = [...MOVING, served(5000, 'beta', 'operator', stamp(5000, 5000 + by)), alive(10_000, 10_000 + by)];
    expect(web(lines, 10_000 + by)).toMatchObject({ servedMs: 9000, outMs: 1000, unknownMs: 0, uptime: 0.9 });
  },
);

test('the time between two daemon runs counts as unknown, or as zero if the clock was set back', () => {
  const again = (wall: number) => [started(0, wall), served(0, 'alpha', '', stamp(0, wall)), alive(1000, wall + 1000)];
  const first = [...SERVED, alive(5000)];
  expect(web([...first, ...again(8000)], 9000)).toMatchObject({ servedMs: 6000, unknown: [{ ms: 3000 }], moves: [] });
  expect(web([...first, ...again(2000)], 3000)).toMatchObject({ servedMs: 6000, unknownMs: 0 });
});

test('only the part of an outage that lies within the report period is counted', () => {
  const lines = [...MOVING, served(5000, 'beta', 'operator'), alive(10_000)];
  expect(web(lines, 10_000, 4600)).toMatchObject({ outages: [{ ms: 400 }], moves: [{ from: 'alpha', to: 'beta' }] });
  expect(web(lines, 10_000, 0, 4100)).toMatchObject({ outages: [{ ms: 100 }], moves: [] });
  expect(web(lines, 10_000, 6000)).toMatchObject({ outages: [], uptime: 1 });
});

test('an outage that has not ended is reported as ongoing', () => {
  expect(web([...MOVING, alive(9000)], 9000).outages).toMatchObject([{ ms: 5000, lasts: true, bound: 'at-least' }]);
});

test('a failover that version 0.2.0 recorded without the failed attempts has an unknown length', () => {
  const lines = [
    ...SERVED,
    service(4000, 'halting', 'check-failed'),
    served(4004, 'beta', 'check-failed'),
    alive(9000),
  ];
  const report = { ...computeReport(lines, { from: 0, to: Infinity, now: T + 9000 }), unreadLines: 0 };
  expect(report.packages[0]!.outages).toMatchObject([{ ms: 4, bound: 'at-least', partial: true }]);
  expect(formatReport(report, noColors, 10).join('\n')).toMatch(/≤ 99\.9555 %[^]*unknown \(≥ 4 ms\)/);
});

test('the time since the last log entry counts as known only if the running daemon wrote that entry and can still write', () => {
  const daemon = (status: object, uptimeMs = 100_000) =>
    ({ uptimeMs, status: { node: 'alpha', now: 100_000, alarms: [], ...status } }) as unknown as DaemonStatus;
  expect(isUptimeLogCurrent(daemon({}), SERVED)).toBe(true);
  for (const other of [daemon({ node: 'beta' }), daemon({}, 1000), daemon({ alarms: [{ what: 'state-directory' }] })]) {
    expect(isUptimeLogCurrent(other, SERVED)).toBe(false);
  }
});

test('a package that was removed from the configuration before the report period is not listed', () => {
  expect(web([...SERVED, service(1000, 'halted', 'new-file'), alive(2000)], 9000, 1500)).toBeUndefined();
});

test('text from log entries is escaped in both the terminal output and the HTML report', () => {
  const text = '<img src=x>\u001b[2J\nforged';
  const lines = [...MOVING, service(4500, '', 'announced', { event: 'drill', evidence: { text } })];
  const report = { ...computeReport(lines, { from: 0, to: Infinity, now: T + 5000 }), unreadLines: 0 };
  const shown = formatReport(report, noColors, 10).find((line) => line.includes('forged'))!;
  expect(shown).toContain('unfinished');
  expect([...shown].filter((character) => character < ' ')).toEqual([]);
  expect(renderReportPage(report)).toContain('&lt;img src=x&gt;');
});

test('the uptime log survives restarts and rotation, excludes program output, and skips damaged lines', async () => {
  const stateDir = directoryForTest('uptime');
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

// These logs are long enough for quadratic work to stand out.
test('a report tells the moves of 20,000 drills from the other moves', () => {
  const lines = Array.from({ length: 20_000 }, (_, i) => [
    service(10 * i + 1, '', 'announced', { event: 'drill' }),
    served(10 * i + 1, 'beta', 'operator'),
    service(10 * i + 2, '', 'passed', { event: 'drill' }),
    served(10 * i + 2, 'alpha', 'operator'),
  ]);
  const { moves } = web([...SERVED, ...lines.flat()], DAY_MS);
  expect(moves.length).toBe(40_000);
  expect(moves.every(({ to, cause }) => cause === (to === 'beta' ? 'drill' : 'operator'))).toBe(true);
});

test('a report covers 20,000 daemon runs that each saw another package', () => {
  const lines = Array.from({ length: 20_000 }, (_, i) => [started(i), served(i, 'alpha', '', { package: `web${i}` })]);
  expect(web(lines.flat(), DAY_MS).unknown).toMatchObject([{ ms: DAY_MS, cause: 'no-daemon' }]);
});
