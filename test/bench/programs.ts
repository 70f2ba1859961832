/** Programs and checks: the parts of an outage with HAProxy and nginx, what a check and the keeper cost, and how a time-out is kept. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { nameOf, until } from '../daemon/systemd.js';
import { choice, count, optionsIn, UsageError, type Bench, type BenchResult } from './bench.js';
import { memoryMb } from './footprint.js';
import { timesIn } from './idle.js';
import { plainNetwork } from './network.js';
import { raise, takeDown } from './outage.js';
import { processesOf } from './steadiness.js';
import { showSpread, table } from './table.js';
import { lacking, SITE, withSite, type Parts, type WebSite } from './web-site.js';
import { haproxyStory, NGINX_KINDS, nginxAs, nginxConfig, nginxStory } from './web-stories.js';

const OPTIONS = { runs: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;
const PARTS = ['detect', 'lease', 'address', 'application', 'outage'] as const;
const CHECK_PERCENT = 0.2;
const CHECKED_S = 60;
const TIMEOUT_MS = 1000;
const LATE_MS = 200;

type Say = (line: string) => void;

async function outages(runs: number, say: Say): Promise<BenchResult> {
  const stories = [
    ['HAProxy, checked', haproxyStory] as const,
    ...NGINX_KINDS.map((kind) => [`nginx, ${kind}`, (site: WebSite) => nginxStory(site, kind)] as const),
  ];
  const found: Record<string, Parts[]> = {};
  for (const [name, story] of stories)
    for (let run = 1; run <= runs; run++) {
      for (const [blow, parts] of Object.entries(await withSite(story))) (found[`${name}: ${blow}`] ??= []).push(parts);
      say(`${name}: ${run} of ${runs}`);
    }
  const rows = Object.entries(found).map(([name, all]) => [
    name,
    ...PARTS.map((part) => showSpread(all.map((one) => one[part]))),
  ]);
  return { figures: { outages: found }, text: table([['ms: median (range)', ...PARTS], ...rows]), missed: [] };
}

/** Of the threads that run checks, and of their commands. The engine's share is lost in what its heartbeats take. */
function checkingMs(pid: number): number {
  const tasks = readdirSync(`/proc/${pid}/task`).filter((task) => !nameOf(task).startsWith('baton-'));
  // The main thread, and the four of libuv's pool, which are made after those of V8.
  const threads = [pid, ...tasks.slice(-4)];
  const nanoseconds = threads.map((task) =>
    Number(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'latin1').split(' ')[0]),
  );
  return nanoseconds.reduce((a, b) => a + b) / 1e6 + 1000 * timesIn(readFileSync(`/proc/${pid}/stat`, 'utf8')).children;
}

/** A node for each kind of check, beside one that has none. */
async function checks(): Promise<BenchResult> {
  const kinds = {
    tcp: 8080,
    http: 'http://127.0.0.1:8080/',
    command: '/bin/true',
    process: 'node',
    file: '/etc/passwd',
  };
  const packages = Object.entries(kinds).map(([kind, what], i) => {
    const resources = [{ ...SITE, address: `10.77.0.${100 + i}` }];
    return [kind, { nodes: [kind], checks: [{ [kind]: what, every: '2s' }], resources }] as const;
  });
  const nodes = ['none', ...Object.keys(kinds)];
  const lab = await raise(plainNetwork(nodes, [], { timing: 'calm', packages: Object.fromEntries(packages) }), false);
  try {
    for (const node of nodes) await lab.startDaemon(node);
    await sleep(CHECKED_S * 500);
    const pids = nodes.map((node) => processesOf(lab.namespaceOf(node), 'baton')[0]!);
    const before = pids.map(checkingMs);
    await sleep(CHECKED_S * 1000);
    const [none, ...used] = pids.map((pid, i) => (checkingMs(pid) - before[i]!) / CHECKED_S / 10);
    const costs = used.map((percent, i) => [nodes[i + 1]!, percent - none!] as const);
    return {
      figures: { checkPercent: Object.fromEntries(costs) },
      text: table([
        ['a check every 2 s', '% of a core'],
        ...costs.map(([kind, percent]) => [kind, percent.toFixed(3)]),
      ]),
      missed: costs.flatMap(([kind, percent]) =>
        percent < CHECK_PERCENT ? [] : `check ${kind}: ${percent.toFixed(2)} %, budget ${CHECK_PERCENT} %`,
      ),
    };
  } finally {
    await takeDown(lab);
  }
}

/** With a halt that forks away, ignores TERM, and prints without end. */
function keeper(runs: number): Promise<BenchResult> {
  return withSite(async (site) => {
    const stop = ['/bin/sh', '-c', "trap '' TERM; (setsid sleep 60 &); yes"];
    const stubborn = { name: 'stubborn', exec: { start: '/bin/true', stop, timeout: `${TIMEOUT_MS}ms` } };
    await site.build({
      exclusive: false,
      resources: [SITE, stubborn, nginxAs(site, nginxConfig(site), 'service').resource],
    });
    await site.start();
    await until('one run is left', async () => (await site.processes('alpha', 'baton-run')).length === 1);
    const megabytes = async (name: string): Promise<number> => memoryMb((await site.processes('alpha', name))[0]!);
    const [keeperMb, runMb] = [await megabytes('baton-keeper'), await megabytes('baton-run')];
    for (let run = 0; run < runs; run++) await site.move(run % 2 === 0 ? 'beta' : 'alpha');
    const halts = site.lab
      .journal()
      .filter(({ to, evidence }) => to === 'halted' && evidence?.['program'] === 'stubborn');
    const lateMs = halts.map(({ evidence }) => Number(evidence!['afterMs']) - TIMEOUT_MS);
    const rows = [
      ['the keeper, MB proportional', keeperMb.toFixed(2)],
      ['and for each program that has processes', runMb.toFixed(2)],
      ['ms from a time-out until all processes are known to be gone', showSpread(lateMs)],
    ];
    const missed = lateMs.flatMap((ms) => (ms > LATE_MS ? `a time-out came ${ms} ms late, budget ${LATE_MS} ms` : []));
    return { figures: { keeperMb, runMb, lateMs }, text: table(rows), missed };
  });
}

const MEASURES: Record<string, (runs: number, say: Say) => Promise<BenchResult>> = { outages, checks, keeper };

export const programs: Bench = {
  usage: `[--runs N] [--only ${Object.keys(MEASURES).join(',')}] [--json]`,
  async run(words, say) {
    const values = optionsIn(words, OPTIONS);
    const refusal =
      lacking('haproxy', 'haproxy') ?? lacking('nginx', 'nginx-light') ?? lacking('systemd-run', 'systemd');
    if (refusal !== null) throw new UsageError(refusal);
    const all: BenchResult = { figures: {}, text: [], missed: [] };
    for (const name of choice('only', values.only, Object.keys(MEASURES))) {
      const { figures, text, missed } = await MEASURES[name]!(count('runs', values.runs, 5), say);
      say(`${name}: done`);
      Object.assign(all.figures, figures);
      all.text.push('', ...text);
      all.missed.push(...missed);
    }
    return all;
  },
};
