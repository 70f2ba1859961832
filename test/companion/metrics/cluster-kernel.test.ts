/**
 * What a cluster on the kernel tells of itself: its metrics to a real Prometheus, and the archive of `baton support`. The tests are one
 * story, since Prometheus takes five seconds to begin and one cluster serves both.
 */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NamespacesLab, refusal } from '../../drivers/namespaces/lab.js';
import { Control } from '../../src/client/control.js';
import { readClusterFile } from '../../src/config/parse.js';
import { parseFault, scenarioSchema } from '../../src/drill/scenario.js';
import { openMetrics } from '../../src/metrics/metrics.js';
import type { Contents } from '../../src/support/archive.js';
import { until } from '../daemon/systemd.js';
import { unpacked } from '../support/unpacked.js';
import { Prometheus } from './prometheus.js';
import { CLUSTER_TILE, NO_PROMETHEUS, promtool, QUERIES } from './samples.js';

const NODES = ['alpha', 'beta'];
const each = (of: (n: number) => object): object => Object.fromEntries(NODES.map((name, i) => [name, of(i + 1)]));

/** Every secret has this word in it. The program prints its own, so they get into journal and log. */
const PLANTED = 'planted';
const SCRIPT = 'echo "logs in with $1 and $2"; exec sleep 600';

const scenario = scenarioSchema.parse({
  ...{ title: 'metrics', steps: [], until: '1s' },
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
          { service: ['/bin/sh', '-c', SCRIPT, 'sh', 'planted"1', '--token=planted-2'] },
        ],
      },
    },
  },
});
const reason = refusal() ?? NO_PROMETHEUS;

describe.skipIf(reason)(`a cluster tells of itself ${reason}`, () => {
  const lab = new NamespacesLab();
  const prometheus = new Prometheus();
  const ending = new AbortController();
  const onAlpha = (name: string) => lab.pathOf('alpha', name);
  const baton = (words: string) => lab.operate('alpha', words.split(' '));
  const scrape = (node: string) => prometheus.scraped.get(node)!.text();
  const sees = (query: string, value = 1) => until(query, async () => (await prometheus.value(query)) === value);
  let key = '';

  /** The files of a new archive, none of which has a secret. */
  async function support(name: string, flags = ''): Promise<Record<string, string>> {
    expect(await baton(`support --out ${onAlpha(name)}${flags}`)).toMatchObject({ code: 0, stderr: '' });
    const files = unpacked(onAlpha(name));
    const lines = Object.values(files).flatMap((text) => text.split('\n'));
    expect(lines.filter((line) => line.includes(PLANTED) || line.includes(key))).toEqual([]);
    return files;
  }

  async function start(node: string): Promise<void> {
    const at = (name: string) => lab.pathOf(node, name);
    const places = { config: at('cluster.yaml'), runDir: at('run'), stateDir: at('state') };
    // The file must be the same on both nodes, so they share the log.
    appendFileSync(places.config, `log: { file: ${onAlpha('baton.log')} } # planted-4\n`);
    const { cluster } = readClusterFile(places.config);
    key = readFileSync(cluster.key, 'utf8').trim();
    await lab.startDaemon(node);
    const charge = { ...places, cluster, node, signal: ending.signal, alarm: () => undefined };
    prometheus.scraped.set(node, openMetrics({ ...charge, control: await Control.connect(places.runDir) }));
  }

  beforeAll(async () => {
    await lab.build({ ...scenario, name: 'metrics' });
    await prometheus.start(onAlpha('prometheus'), NODES);
    await Promise.all(NODES.map(start));
    await until('the program prints its secrets', () => JSON.stringify(lab.journal()).includes('planted-2'));
  });
  afterAll(async () => {
    ending.abort();
    await prometheus.stop();
    await lab.destroy();
  });

  test('the archive has all parts and no secret, and its recording replays', async () => {
    const leak = `key ${key}, https://ann:planted-5@host/, Bearer planted-6`;
    const control = await Control.connect(onAlpha('run'));
    await control.note({ event: 'console', cause: 'operator', evidence: { leak } }).finally(() => control.close());

    const files = await support('alive.tar.gz', ' --recordings');
    const { missing } = JSON.parse(files['contents.json']!) as Contents;
    expect(missing.filter(({ name }) => name !== 'host/systemd-log.txt')).toEqual([]);
    for (const name of ['events.txt', 'journal.jsonl', 'log.jsonl'])
      expect(files[name], name).toContain('logs in with *** and ***');
    expect(JSON.parse(files['status.json']!)).toMatchObject({ status: { node: 'alpha' } });
    expect(files['cluster.yaml']).toBe(files['cluster-in-force.yaml']);
    expect(files['host/addresses.txt']).toContain('10.77.0.100');
    expect(files['host/nftables.txt']).toMatch(/table \w+ baton/);
    expect(files['doctor.txt']).toMatch(/fix:|nothing on this host/);
    writeFileSync(onAlpha('recording.jsonl'), files['recordings/recording-000001.jsonl']!);
    expect(await baton(`scenario replay ${onAlpha('recording.jsonl')} --quiet`)).toMatchObject({ code: 0 });
  });

  test('Prometheus sees all well, and then a move and a pulled cable', async () => {
    await sees(CLUSTER_TILE, 0);
    await sees('count(baton_peer_round_trip_seconds)', NODES.length);
    expect(await baton('package move web --to beta')).toMatchObject({ code: 0 });
    await lab.inflict(parseFault('cut alpha.eth0'));
    await sees('baton_package_moves_total{node="beta",cause="operator"}');
    await sees('baton_announce_confirmation_seconds_count{node="beta"}');
    await sees('baton_local_switches_total{node="alpha",outcome="done"} > bool 0');
    await sees('count(ALERTS{alertname="BatonNicDown",node="alpha",nic="eth0"})');
    await sees(CLUSTER_TILE, 1);
  });

  test('lost polls are counted', async () => {
    await lab.inflict(parseFault('loss 20%'));
    await until('a poll is lost', async () => /^baton_nic_polls_lost_total.* [1-9]/m.test(await scrape('beta')));
    await lab.heal(parseFault('loss 20%'));
  });

  test('promtool finds nothing wrong with the metrics', async () => {
    for (const node of NODES) expect(promtool(['check', 'metrics'], await scrape(node))).toBe('');
  });

  test('a killed daemon is not green', async () => {
    await lab.inflict(parseFault('kill alpha'));
    await sees('baton_up{node="alpha"}', 0);
    await sees('count(ALERTS{alertname="BatonDaemonSilent",instance="alpha"})');
    expect(await prometheus.ask('query', { query: 'baton_nic_health{node="alpha"}' })).toEqual([]);
  });

  test('its archive is made of what is on the disk, also when the cluster file is broken', async () => {
    const dead = await support('dead.tar.gz');
    expect(dead['status.txt']).toBeUndefined();
    expect(dead['contents.json']).toContain('no batond answers');
    expect(dead['journal.jsonl']).toContain('switch-done');
    expect(dead['doctor.txt']).toContain('batond does not run here');
    appendFileSync(onAlpha('cluster.yaml'), 'port: planted-7\n');
    const broken = await support('broken.tar.gz');
    expect(broken['contents.json']).toMatch(/"cluster.yaml",\s+"why": "the cluster file is not valid at line \d+/);
    expect(broken['journal.jsonl']).toContain('logs in with *** and ***');
    expect(broken['log.jsonl']).toContain('batond starts');
  });

  test('each query of the dashboard is answered with numbers', async () => {
    await sees('baton_alarms{node="beta",alarm="node-lost"}');
    // A range ends at its last step, which has to lie after that scrape.
    const end = Date.now() / 1000 + 1;
    const range = { start: String(end - 180), end: String(end), step: '0.5' };
    const unanswered: string[] = [];
    for (const { expr } of QUERIES) {
      const values = (await prometheus.ask('query_range', { query: expr, ...range }))?.flatMap((it) => it.values ?? []);
      if (!values?.some(([, value]) => Number.isFinite(Number(value)))) unanswered.push(expr);
    }
    expect(unanswered).toEqual([]);
    expect(QUERIES.length).toBeGreaterThan(20);
  });
});
