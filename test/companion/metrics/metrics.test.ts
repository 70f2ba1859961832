import { readFileSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import type { DaemonStatus } from '../../src/client/document.js';
import type { Charge } from '../../src/companion/duty.js';
import { readClusterFile } from '../../src/config/parse.js';
import { openMetrics, READINGS } from '../../src/metrics/metrics.js';
import { Tally } from '../../src/metrics/tally.js';
import type { JournalEntry, NodeStatus, PackageStatus } from '../../src/status.js';
import { bareStatus } from '../cli/bare-status.js';
import { QUERIES, RULES } from './samples.js';

const { cluster } = readClusterFile('src/config/reference.yaml');
const web: PackageStatus = {
  ...{ name: 'web', state: 'running', since: 0, node: 'alpha', epoch: '1.1' },
  ...{ enabled: true, locked: false, addresses: [] },
};

function daemonWith(more: Partial<NodeStatus>): DaemonStatus {
  const lateness = { p99Ms: 1.5, maxMs: 20 };
  const status = { ...bareStatus, ...more };
  return { version: '1.2.3', pid: 1, uptimeMs: 2500, lateness, shadow: false, inputs: 7, status };
}

function metricsOf(status: () => Promise<DaemonStatus>, journal: Partial<JournalEntry>[] = []) {
  const control = { status, events: () => journal };
  return openMetrics({ cluster, node: 'alpha', control, signal: new AbortController().signal } as unknown as Charge);
}

/** Without comments, and without the labels that all series have. */
function seriesOf(text: string): string[] {
  const lines = text.split('\n').filter((line) => /^\w/.test(line));
  return lines.map((line) =>
    line
      .replace(/,?cluster="shop",node="alpha"/, '')
      .replace('{,', '{')
      .replace('{}', ''),
  );
}

const scrape = async (more: Partial<NodeStatus>): Promise<string[]> =>
  seriesOf(await metricsOf(() => Promise.resolve(daemonWith(more))).text());

afterEach(() => void vi.useRealTimers());

test('a node without packages has no series for what it does not know, and times are seconds', async () => {
  const series = await scrape({});
  expect(series).toEqual(
    expect.arrayContaining(['baton_up 1', 'baton_lateness_p99_seconds 0.0015', 'baton_degradations 0']),
  );
  expect(series.filter((line) => /^baton_(?:quorum|term|coordinator|lease|arbiter)/.test(line))).toEqual([]);
});

test.each([
  ['is gone', () => Promise.reject(new Error('batond hung up'))],
  ['hangs', () => new Promise<never>(() => undefined)],
])('of a daemon that %s no former health is left', async (_, silence) => {
  vi.useFakeTimers();
  const status = vi.fn<() => Promise<DaemonStatus>>(silence).mockResolvedValueOnce(daemonWith({ packages: [web] }));
  const metrics = metricsOf(status);
  expect(seriesOf(await metrics.text())).toContain('baton_package_held{package="web"} 1');
  const [text] = await Promise.all([metrics.text(), vi.advanceTimersByTimeAsync(3000)]);
  expect(seriesOf(text)).toContain('baton_up 0');
  expect(READINGS.filter(({ name }) => text.includes(`# TYPE ${name} `))).toEqual([]);
});

test('a name cannot break out of its label', async () => {
  const programs = [{ name: 'a"} 1\nbaton_up 1 \\', kind: 'exec', state: 'running', restarts: 2 }] as const;
  expect(await scrape({ packages: [{ ...web, programs: [...programs] }] })).toContain(
    'baton_program_restarts{package="web",program="a\\"} 1\\nbaton_up 1 \\\\"} 2',
  );
});

test.each<[Partial<PackageStatus>, number]>([
  [{ state: 'halted', reasons: [{ cause: 'net-down', text: '' }] }, 1],
  [{ state: 'halted', reasons: [{ cause: 'package-halted', text: '' }] }, 0],
  [{ state: 'halted', enabled: false }, 0],
  [{ state: 'failed', enabled: false }, 1],
])('a package with %j is wanted: %d', async (more, wanted) => {
  expect(await scrape({ packages: [{ ...web, ...more }] })).toContain(`baton_package_wanted{package="web"} ${wanted}`);
});

const START = { event: 'package', package: 'web', from: 'halted', to: 'starting', cause: 'placed' } as const;
const CAME = { cause: 'node-lost', text: '', from: 'beta' };

test.each<[string, Partial<JournalEntry>, NonNullable<PackageStatus['reasons']>, string[]]>([
  ['a package that comes from another node', START, [CAME], ['{package="web",cause="node-lost"} 1']],
  ['a first placement', START, [{ cause: 'first-placement', text: '' }], []],
  ['a start where it was halted', START, [{ cause: 'operator', text: '' }, CAME], []],
  ['a lease that is back', { ...START, cause: 'lease-back' }, [CAME], []],
])('moves: %s', async (_, line, reasons, counted) => {
  const metrics = metricsOf(() => Promise.resolve(daemonWith({ packages: [{ ...web, reasons }] })), [line]);
  await new Promise((resolve) => setImmediate(resolve));
  const moves = seriesOf(await metrics.text()).flatMap((it) => /^baton_package_moves_total(.*)/.exec(it)?.[1] ?? []);
  expect(moves.filter((it) => !it.endsWith(' 0'))).toEqual(counted);
  expect(moves).toContain('{package="web",cause="check-failed"} 0');
});

test.each<[Partial<JournalEntry>, string]>([
  [{ event: 'nic-health', nic: 'eth0', from: 'up', to: 'down carrier' }, 'baton_nic_failures_total{nic="eth0"} 1'],
  [{ event: 'nic-health', nic: 'eth0', from: 'down deaf', to: 'down mute' }, 'baton_nic_failures_total{nic="eth0"} 0'],
  [
    { event: 'switch-failed', net: 'public', evidence: { kind: 'switch' } },
    'baton_local_switches_total{net="public",outcome="failed"} 1',
  ],
  [{ event: 'stalled', evidence: { forMs: 250 } }, 'baton_stalled_seconds_total 0.25'],
  [{ event: 'announce-confirmed', evidence: { lastMs: 4 } }, 'baton_announce_confirmation_seconds_sum 0.004'],
])('the journal line %j gives %s', async (line, series) => {
  const tally = new Tally(cluster, 'alpha');
  tally.count({ at: 0, cause: '', ...line } as JournalEntry);
  expect(seriesOf(await tally.registry.metrics())).toContain(series);
});

test('the page lists all metrics and alerts, and rules and dashboard ask for no others', () => {
  const counted = new Tally(cluster, 'alpha').registry.getMetricsAsArray();
  const names = ['baton_up', ...[...READINGS, ...counted].map(({ name }) => name)].sort();
  const namesIn = (text: string): string[] => [...new Set(text.match(/\bbaton_[a-z_0-9]+/g))].sort();
  const page = readFileSync('docs/metrics.md', 'utf8');
  expect(namesIn(page)).toEqual(names);
  expect(RULES.filter(({ alert }) => !page.includes(`\`${alert}\``))).toEqual([]);
  const asked = namesIn([...RULES, ...QUERIES].map(({ expr }) => expr.replace('_bucket', '')).join(' '));
  expect(names).toEqual(expect.arrayContaining(asked));
});
