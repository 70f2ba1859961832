import { readFileSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { EventCounters } from '../../../src/companion/metrics/event-counters.js';
import { startPrometheusMetrics, STATUS_METRICS } from '../../../src/companion/metrics/metrics.js';
import type { CompanionContext } from '../../../src/companion/service.js';
import { parseCluster, readClusterFile } from '../../../src/config/parse.js';
import type { DaemonStatus } from '../../../src/core/reporting/daemon-status.js';
import type { JournalEntry, NodeStatus, PackageStatus } from '../../../src/core/status.js';
import { emptyNodeStatus } from '../../cli/bare-status.js';
import { daemonWithQuality, LOSSY } from '../../render/text/lossy-status.js';
import { DASHBOARD_QUERIES, ALERT_RULES } from './samples.js';

const { cluster } = readClusterFile('src/config/reference.yaml');
const web: PackageStatus = {
  name: 'web',
  state: 'running',
  since: 0,
  node: 'alpha',
  epoch: '1.1',
  enabled: true,
  locked: false,
  addresses: [],
};

function daemonWith(more: Partial<NodeStatus>): DaemonStatus {
  const lateness = { p99Ms: 1.5, maxMs: 20 };
  const status = { ...emptyNodeStatus, ...more };
  return { version: '1.2.3', pid: 1, uptimeMs: 2500, lateness, shadow: false, inputs: 7, status };
}

function metricsOf(status: () => Promise<DaemonStatus>, journal: Partial<JournalEntry>[] = []) {
  const control = { status, events: () => journal };
  return startPrometheusMetrics({
    cluster,
    node: 'alpha',
    control,
    signal: new AbortController().signal,
  } as unknown as CompanionContext);
}

/** Returns the series lines, without comments and without the labels that all series share. */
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

test('a node without packages exports no series for unknown values, and reports times in seconds', async () => {
  const series = await scrape({});
  expect(series).toEqual(
    expect.arrayContaining(['baton_up 1', 'baton_lateness_p99_seconds 0.0015', 'baton_degradations 0']),
  );
  expect(series.filter((line) => /^baton_(?:quorum|term|coordinator|lease|arbiter)/.test(line))).toEqual([]);
});

test("each port has counters of this node's attempts and answers", async () => {
  const port = { address: '10.0.0.100', protocol: 'udp', port: 53, origin: 'check', state: 'serving' } as const;
  const counts = { attempts: 5, answered: 5, totals: { attempts: 90, answered: 80 } };
  const ports = [{ ...port, ...counts, isDecisive: true, isListening: true }];
  const series = await scrape({ packages: [{ ...web, ports }] });
  expect(series.filter((line) => line.startsWith('baton_port_'))).toEqual([
    'baton_port_attempts_total{package="web",address="10.0.0.100",protocol="udp",port="53"} 90',
    'baton_port_answered_total{package="web",address="10.0.0.100",protocol="udp",port="53"} 80',
  ]);
});

test.each([
  ['is gone', () => Promise.reject(new Error('batond hung up'))],
  ['hangs', () => new Promise<never>(() => undefined)],
])('no stale health metrics are exported when the daemon %s', async (_, silence) => {
  vi.useFakeTimers();
  const status = vi.fn<() => Promise<DaemonStatus>>(silence).mockResolvedValueOnce(daemonWith({ packages: [web] }));
  const metrics = metricsOf(status);
  expect(seriesOf(await metrics.text())).toContain('baton_package_held{package="web"} 1');
  const [text] = await Promise.all([metrics.text(), vi.advanceTimersByTimeAsync(3000)]);
  expect(seriesOf(text)).toContain('baton_up 0');
  expect(STATUS_METRICS.filter(({ name }) => text.includes(`# TYPE ${name} `))).toEqual([]);
});

test('special characters in a program name are escaped in its label', async () => {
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
])('for a package with status %j, the metric baton_package_wanted has the value %d', async (more, wanted) => {
  expect(await scrape({ packages: [{ ...web, ...more }] })).toContain(`baton_package_wanted{package="web"} ${wanted}`);
});

test.each([
  ['has no fencing', { exclusive: true }, false],
  ['has a watchdog', { exclusive: true, onLeaseLoss: 'reboot' }, undefined],
  ['has one node', { exclusive: true, nodes: ['alpha'] }, undefined],
])('baton_package_ready of an exclusive package without a prediction that %s', (_, settings, value) => {
  const unfenced = parseCluster(`{ cluster: shop, key: /key, quorum: none, nets: { public: { heartbeat: public } },
    nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }, beta: { public: { primary: eth0, address: 10.77.0.2/24 } } },
    packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } } }`);
  const packages = [Object.assign({}, unfenced.packages[0]!, settings)];
  const { samples } = STATUS_METRICS.find(({ name }) => name === 'baton_package_ready')!;
  expect(samples(daemonWith({ packages: [web] }), { ...unfenced, packages })).toEqual([[{ package: 'web' }, value]]);
});

test('a package that waits for its provider is not available', async () => {
  const provider = { state: 'waiting', addresses: [] } satisfies PackageStatus['provider'];
  expect(await scrape({ packages: [{ ...web, provider }] })).toEqual(
    expect.arrayContaining([
      'baton_package_available{package="web"} 0',
      'baton_package_provider_state{package="web",state="waiting"} 1',
    ]),
  );
});

test('a node exports the paths that end on it once, blames the sender, and describes its links', async () => {
  const { status } = daemonWithQuality(LOSSY);
  const series = await scrape({ ...status, nets: [...status.nets, { ...status.nets[0]!, name: 'shares-standby' }] });
  expect(series.filter((line) => line.startsWith('baton_link_loss_ratio'))).toHaveLength(6);
  expect(series).toEqual(
    expect.arrayContaining([
      'baton_link_loss_ratio{net="public",sender="alpha/eth0",receiver="alpha/eth1"} 0.05',
      'baton_link_round_trip_seconds{net="public",sender="beta/eth0",receiver="alpha/eth1"} 0.00020999999999999998',
      'baton_nic_blamed{net="public",nic="eth0"} 1',
      'baton_nic_blamed{net="public",nic="eth1"} 0',
      'baton_nic_speed_bytes{net="public",nic="eth0",port=""} 1250000000',
      'baton_nic_full_duplex{net="public",nic="eth1",port="ens1"} 0',
      'baton_nic_errors_total{net="public",nic="eth1",port="ens1",kind="rx_crc"} 1200',
      'baton_nic_switch_info{net="public",nic="eth0",port="",switch="sw-a",switch_port="Gi1/0/7",chassis_id="id-sw-a"} 1',
    ]),
  );
});

test('the counter of lost probes falls when it restarts, but not when a late frame arrives', async () => {
  const path = LOSSY.paths[0]!;
  const metrics = metricsOf(() => Promise.resolve(daemonWithQuality({ ...LOSSY, paths: [{ ...path, ...counts }] })));
  let counts = { sent: 100, lost: 5 };
  const lost = async (): Promise<string> => /^baton_link_probes_lost_total.* (\d+)$/m.exec(await metrics.text())![1]!;
  expect(await lost()).toBe('5');
  counts = { sent: 110, lost: 4 };
  expect(await lost()).toBe('5');
  counts = { sent: 10, lost: 1 };
  expect(await lost()).toBe('1');
});

const START = { event: 'package', package: 'web', from: 'halted', to: 'starting', cause: 'placed' } as const;
const CAME = { cause: 'node-lost', text: '', from: 'beta' };

test.each<[string, Partial<JournalEntry>, NonNullable<PackageStatus['reasons']>, string[]]>([
  ['counts a package that comes from another node', START, [CAME], ['{package="web",cause="node-lost"} 1']],
  ['ignores a first placement', START, [{ cause: 'first-placement', text: '' }], []],
  ['ignores a start on the node where the package was stopped', START, [{ cause: 'operator', text: '' }, CAME], []],
  ['ignores a start after the lease was regained', { ...START, cause: 'lease-back' }, [CAME], []],
])('the package move metric counts only real moves between nodes: it %s', async (_, line, reasons, counted) => {
  const metrics = metricsOf(() => Promise.resolve(daemonWith({ packages: [{ ...web, reasons }] })), [line]);
  await new Promise((resolve) => setImmediate(resolve));
  const moves = seriesOf(await metrics.text()).flatMap((it) => /^baton_package_moves_total(.*)/.exec(it)?.[1] ?? []);
  expect(moves.filter((it) => !it.endsWith(' 0'))).toEqual(counted);
  expect(moves).toContain('{package="web",cause="check-failed"} 0');
});

test.each(['lossy-link', 'locked'])(
  'the series for moves with the cause %s exists before the first one',
  async (cause) => {
    const metrics = metricsOf(() => Promise.resolve(daemonWith({ packages: [web] })));
    expect(seriesOf(await metrics.text())).toContain(`baton_package_moves_total{package="web",cause="${cause}"} 0`);
  },
);

test.each<[Partial<JournalEntry>, string]>([
  [{ event: 'nic-health', nic: 'eth0', from: 'up', to: 'down carrier' }, 'baton_nic_failures_total{nic="eth0"} 1'],
  [{ event: 'nic-health', nic: 'eth0', from: 'down deaf', to: 'down mute' }, 'baton_nic_failures_total{nic="eth0"} 0'],
  [
    { event: 'switch-failed', net: 'public', evidence: { kind: 'switch' } },
    'baton_local_switches_total{net="public",outcome="failed"} 1',
  ],
  [{ event: 'stalled', evidence: { forMs: 250 } }, 'baton_stalled_seconds_total 0.25'],
  [{ event: 'announce-confirmed', evidence: { lastMs: 4 } }, 'baton_announce_confirmation_seconds_sum 0.004'],
])('the event log entry %j produces the series %s', async (line, series) => {
  const tally = new EventCounters(cluster, 'alpha');
  tally.count({ at: 0, cause: '', ...line } as JournalEntry);
  expect(seriesOf(await tally.registry.metrics())).toContain(series);
});

test('the monitoring page lists all metrics, and the rules and dashboard query only existing metrics', () => {
  const counted = new EventCounters(cluster, 'alpha').registry.getMetricsAsArray();
  const names = ['baton_up', ...[...STATUS_METRICS, ...counted].map(({ name }) => name)].sort();
  const namesIn = (text: string): string[] => [...new Set(text.match(/\bbaton_[a-z_0-9]+/g))].sort();
  const page = readFileSync('docs/operating/monitoring.md', 'utf8');
  expect(namesIn(page)).toEqual(names);
  const asked = namesIn(
    [...ALERT_RULES, ...DASHBOARD_QUERIES].map(({ expr }) => expr.replace('_bucket', '')).join(' '),
  );
  expect(names).toEqual(expect.arrayContaining(asked));
});
