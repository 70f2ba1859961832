/**
 * Tests what a cluster on the real kernel reports: its metrics to a real Prometheus, and the `baton support` archive.
 * The tests form one sequence, because Prometheus takes five seconds to start and one cluster serves both purposes.
 *
 * Proves: docs/samples/prometheus-rules.yml
 */

import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { parseFault, scenarioSchema } from '../../../drivers/scenario/scenario.js';
import type { SupportArchiveManifest } from '../../../src/cli/support/archive.js';
import { Control } from '../../../src/client/control.js';
import { startPrometheusMetrics } from '../../../src/companion/metrics/metrics.js';
import { readClusterFile } from '../../../src/config/parse.js';
import { readFileOrNull } from '../../../src/host/host-files.js';
import { readArchiveFiles } from '../../cli/support/unpacked.js';
import { waitUntil } from '../../kit/wait.js';
import { Prometheus } from './prometheus.js';
import { CLUSTER_TILE_QUERY, PROMETHEUS_SKIP_REASON, promtool, DASHBOARD_QUERIES } from './samples.js';

const NODES = ['alpha', 'beta'];
const each = (of: (n: number) => object): object => Object.fromEntries(NODES.map((name, i) => [name, of(i + 1)]));

/**
 * Every secret contains this word. The program prints its own secrets. batond does not recognize the first as a
 * password, so it ends up in the event log and the log file, and only `baton support` masks it.
 */
const PLANTED = 'planted';
const SCRIPT = 'echo "logs in with $1 and $2"; exec sleep 600';

const scenario = scenarioSchema.parse({
  title: 'metrics',
  steps: [],
  until: '1s',
  topology: {
    switches: ['left'],
    nodes: each(() => ({ eth0: 'left', eth1: 'left' })),
    clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'] } },
  },
  cluster: {
    timing: { nodeTimeout: '2s' },
    record: true,
    quorum: 'none',
    nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'], upDelay: '200ms' } },
    nodes: each((n) => ({ public: { primary: 'eth0', standby: ['eth1'], address: `10.77.0.${n}/24` } })),
    packages: {
      web: {
        nodes: NODES,
        exclusive: false,
        checks: [{ command: ['/bin/true', '-P', 'planted-3'], rise: 1 }],
        resources: [
          { address: '10.77.0.100', net: 'public' },
          { service: ['/bin/sh', '-c', SCRIPT, 'sh', 'planted"a', '--token=planted-2'] },
        ],
      },
    },
  },
});
const reason = kernelLabUnavailableReason() ?? PROMETHEUS_SKIP_REASON;

describe.skipIf(reason)(`metrics and support archive of a running cluster ${reason}`, () => {
  const lab = new NamespacesLab();
  const prometheus = new Prometheus();
  const ending = new AbortController();
  const onAlpha = (name: string) => lab.pathOf('alpha', name);
  const baton = (words: string) => lab.runCommand('alpha', words.split(' '));
  const scrape = (node: string) => prometheus.scraped.get(node)!.text();
  const sees = (query: string, value = 1) => waitUntil(query, async () => (await prometheus.value(query)) === value);
  let key = '';

  /** Creates a support archive, asserts that it contains no secret, and returns its files. */
  async function support(name: string, flags = ''): Promise<Record<string, string>> {
    expect(await baton(`support --out ${onAlpha(name)}${flags}`)).toMatchObject({ code: 0, stderr: '' });
    const files = readArchiveFiles(onAlpha(name));
    const lines = Object.values(files).flatMap((text) => text.split('\n'));
    expect(lines.filter((line) => line.includes(PLANTED) || line.includes(key))).toEqual([]);
    return files;
  }

  async function start(node: string): Promise<void> {
    const at = (name: string) => lab.pathOf(node, name);
    const places = { config: at('cluster.yaml'), runDir: at('run'), stateDir: at('state') };
    // The configuration file must be identical on both nodes, so they share one log file.
    appendFileSync(places.config, `log: { file: ${onAlpha('baton.log')} } # planted-4\n`);
    const { cluster } = readClusterFile(places.config);
    key = readFileSync(cluster.key, 'utf8').trim();
    await lab.startDaemon(node);
    const charge = { ...places, cluster, node, signal: ending.signal, alarm: () => undefined };
    prometheus.scraped.set(node, startPrometheusMetrics({ ...charge, control: await Control.connect(places.runDir) }));
  }

  beforeAll(async () => {
    await lab.build({ ...scenario, name: 'metrics' });
    await prometheus.start(onAlpha('prometheus'), NODES);
    await Promise.all(NODES.map(start));
    // batond writes both files in the background, so an event reaches them some time after the control socket.
    for (const path of [onAlpha('state/journal.jsonl'), onAlpha('baton.log')]) {
      await waitUntil(
        `the program's output is in ${path}`,
        () => !!readFileOrNull(path)?.includes('logs in with planted'),
      );
    }
  });
  afterAll(async () => {
    ending.abort();
    await prometheus.stop();
    await lab.destroy();
  });

  test('the support archive contains all its parts and no secret, and its recording can be replayed', async () => {
    const leak = `key ${key}, https://ann:planted-5@host/, Bearer planted-6`;
    const control = await Control.connect(onAlpha('run'));
    await control.note({ event: 'console', cause: 'operator', evidence: { leak } }).finally(() => control.close());

    const files = await support('alive.tar.gz', ' --recordings');
    const { missing } = JSON.parse(files['contents.json']!) as SupportArchiveManifest;
    expect(missing.filter(({ name }) => name !== 'host/systemd-log.txt')).toEqual([]);
    for (const name of ['events.txt', 'journal.jsonl', 'log.jsonl']) {
      expect(files[name], name).toContain('logs in with *** and --token=***');
    }
    expect(JSON.parse(files['status.json']!)).toMatchObject({ status: { node: 'alpha' } });
    expect(files['cluster.yaml']).toBe(files['cluster-in-force.yaml']);
    expect(files['host/addresses.txt']).toContain('10.77.0.100');
    expect(files['host/nftables.txt']).toMatch(/table \w+ baton/);
    expect(files['doctor.txt']).toMatch(/fix:|No problems were found on this host/);
    writeFileSync(onAlpha('recording.jsonl'), files['recordings/recording-000001.jsonl']!);
    expect(await baton(`scenario replay ${onAlpha('recording.jsonl')} --quiet`)).toMatchObject({ code: 0 });
  });

  test('Prometheus sees a healthy cluster, then a package move and a pulled cable', { tags: 'release' }, async () => {
    await sees(CLUSTER_TILE_QUERY, 0);
    await sees('count(baton_peer_round_trip_seconds)', NODES.length);
    expect(await baton('package move web --to beta')).toMatchObject({ code: 0 });
    await lab.injectFault(parseFault('cut alpha.eth0'));
    await sees('baton_package_moves_total{node="beta",cause="operator"}');
    await sees('baton_announce_confirmation_seconds_count{node="beta"}');
    await sees('baton_local_switches_total{node="alpha",outcome="done"} > bool 0');
    await sees('count(ALERTS{alertname="BatonNicDown",node="alpha",nic="eth0"})');
    await sees(CLUSTER_TILE_QUERY, 1);
  });

  test('the metrics count lost poll frames', { tags: 'release' }, async () => {
    await lab.injectFault(parseFault('loss 20%'));
    await waitUntil('a poll is lost', async () => /^baton_nic_polls_lost_total.* [1-9]/m.test(await scrape('beta')));
    await lab.clearFault(parseFault('loss 20%'));
  });

  test('promtool finds no problems in the exported metrics', async () => {
    for (const node of NODES) expect(promtool(['check', 'metrics'], await scrape(node))).toBe('');
  });

  test('the metrics report a killed daemon as down and trigger an alert', { tags: 'release' }, async () => {
    await lab.injectFault(parseFault('kill alpha'));
    await sees('baton_up{node="alpha"}', 0);
    await sees('count(ALERTS{alertname="BatonDaemonSilent",instance="alpha"})');
    expect(await prometheus.query('query', { query: 'baton_nic_health{node="alpha"}' })).toEqual([]);
  });

  test(
    'without a running daemon, the support archive is built from the files on disk, even if the configuration file is invalid',
    { tags: 'release' },
    async () => {
      const dead = await support('dead.tar.gz');
      expect(dead['status.txt']).toBeUndefined();
      expect(dead['contents.json']).toContain('cannot connect to batond');
      expect(dead['journal.jsonl']).toContain('switch-done');
      expect(dead['doctor.txt']).toContain('batond is not running on this host');
      appendFileSync(onAlpha('cluster.yaml'), 'port: planted-7\n');
      const broken = await support('broken.tar.gz');
      expect(broken['contents.json']).toMatch(
        /"cluster.yaml",\s+"why": "the configuration file is invalid at line \d+/,
      );
      expect(broken['journal.jsonl']).toContain('logs in with *** and --token=***');
      expect(broken['log.jsonl']).toContain('batond starts');
    },
  );

  test('every dashboard query returns numeric values', { tags: 'release' }, async () => {
    await sees('baton_alarms{node="beta",alarm="node-lost"}');
    // A range query ends at its last step, which must come after that scrape.
    const end = Date.now() / 1000 + 1;
    const range = { start: String(end - 180), end: String(end), step: '0.5' };
    const unanswered: string[] = [];
    for (const { expr } of DASHBOARD_QUERIES) {
      const values = (await prometheus.query('query_range', { query: expr, ...range }))?.flatMap(
        (it) => it.values ?? [],
      );
      if (!values?.some(([, value]) => Number.isFinite(Number(value)))) unanswered.push(expr);
    }
    expect(unanswered).toEqual([]);
    expect(DASHBOARD_QUERIES.length).toBeGreaterThan(20);
  });
});
