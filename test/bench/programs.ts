/**
 * Benchmarks programs and health checks: the phases of an outage with HAProxy and nginx, the cost of a check and of the
 * keeper, and the accuracy of a timeout.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { processName } from '../daemon/systemd.js';
import { waitUntil } from '../kit/wait.js';
import {
  parseChoiceOption,
  parseCountOption,
  parseBenchOptions,
  UsageError,
  type Bench,
  type BenchResult,
} from './bench.js';
import { memoryMb } from './footprint.js';
import { parseCpuTimes } from './idle.js';
import { plainNetwork } from './network.js';
import { startBenchLab, destroyLab } from './outage.js';
import { findProgramPids } from './steadiness.js';
import { formatSpread, formatBenchTable } from './table.js';
import {
  runHaproxyScenario,
  NGINX_RESOURCE_KINDS,
  nginxResource,
  writeNginxConfig,
  runNginxScenario,
} from './web-scenarios.js';
import { missingProgramHint, SITE_RESOURCE, withWebSite, type OutagePhases, type WebSiteFixture } from './web-site.js';

const OPTIONS = { runs: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;
const PARTS = ['detect', 'lease', 'address', 'application', 'outage'] as const;
const CHECK_PERCENT = 0.2;
const CHECKED_S = 60;
const TIMEOUT_MS = 1000;
const LATE_MS = 200;

type Log = (line: string) => void;

async function outages(runs: number, say: Log): Promise<BenchResult> {
  const scenarios = [
    ['HAProxy, checked', runHaproxyScenario] as const,
    ...NGINX_RESOURCE_KINDS.map(
      (kind) => [`nginx, ${kind}`, (site: WebSiteFixture) => runNginxScenario(site, kind)] as const,
    ),
  ];
  const found: Record<string, OutagePhases[]> = {};
  for (const [name, scenario] of scenarios) {
    for (let run = 1; run <= runs; run++) {
      for (const [fault, parts] of Object.entries(await withWebSite(scenario))) {
        (found[`${name}: ${fault}`] ??= []).push(parts);
      }
      say(`${name}: ${run} of ${runs}`);
    }
  }
  const rows = Object.entries(found).map(([name, all]) => [
    name,
    ...PARTS.map((part) => formatSpread(all.map((one) => one[part]))),
  ]);
  return {
    figures: { outages: found },
    text: formatBenchTable([['ms: median (range)', ...PARTS], ...rows]),
    missed: [],
  };
}

/**
 * Returns the CPU time of the threads that run health checks and of their commands. The engine's share is too small to
 * separate from its heartbeat work.
 */
function checkingMs(pid: number): number {
  const tasks = readdirSync(`/proc/${pid}/task`).filter((task) => !processName(task).startsWith('baton-'));
  // These are the main thread and the four threads of libuv's pool, which are created after V8's threads.
  const threads = [pid, ...tasks.slice(-4)];
  const nanoseconds = threads.map((task) =>
    Number(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'latin1').split(' ')[0]),
  );
  return (
    nanoseconds.reduce((a, b) => a + b) / 1e6 + 1000 * parseCpuTimes(readFileSync(`/proc/${pid}/stat`, 'utf8')).children
  );
}

/** Measures one node for each kind of health check against a node that has no check. */
async function checks(): Promise<BenchResult> {
  const kinds = {
    tcp: 8080,
    http: 'http://127.0.0.1:8080/',
    command: '/bin/true',
    process: 'node',
    file: '/etc/passwd',
  };
  const packages = Object.entries(kinds).map(([kind, what], i) => {
    const resources = [{ ...SITE_RESOURCE, address: `10.77.0.${100 + i}` }];
    return [kind, { nodes: [kind], checks: [{ [kind]: what, every: '2s' }], resources }] as const;
  });
  const nodes = ['none', ...Object.keys(kinds)];
  const lab = await startBenchLab(
    plainNetwork(nodes, [], { timing: 'calm', packages: Object.fromEntries(packages) }),
    false,
  );
  try {
    for (const node of nodes) await lab.startDaemon(node);
    await sleep(CHECKED_S * 500);
    const pids = nodes.map((node) => findProgramPids(lab.namespaceOf(node), 'baton')[0]!);
    const before = pids.map(checkingMs);
    await sleep(CHECKED_S * 1000);
    const [none, ...used] = pids.map((pid, i) => (checkingMs(pid) - before[i]!) / CHECKED_S / 10);
    const costs = used.map((percent, i) => [nodes[i + 1]!, percent - none!] as const);
    return {
      figures: { checkPercent: Object.fromEntries(costs) },
      text: formatBenchTable([
        ['a check every 2 s', '% of a core'],
        ...costs.map(([kind, percent]) => [kind, percent.toFixed(3)]),
      ]),
      missed: costs.flatMap(([kind, percent]) =>
        percent < CHECK_PERCENT ? [] : `check ${kind}: ${percent.toFixed(2)} %, budget ${CHECK_PERCENT} %`,
      ),
    };
  } finally {
    await destroyLab(lab);
  }
}

/** Measures the keeper with a stop command that forks a detached child, ignores SIGTERM and prints endlessly. */
function keeper(runs: number): Promise<BenchResult> {
  return withWebSite(async (site) => {
    const stop = ['/bin/sh', '-c', "trap '' TERM; (setsid sleep 60 &); yes"];
    const stubborn = { name: 'stubborn', exec: { start: '/bin/true', stop, timeout: `${TIMEOUT_MS}ms` } };
    await site.build({
      exclusive: false,
      resources: [SITE_RESOURCE, stubborn, nginxResource(site, writeNginxConfig(site), 'service').resource],
    });
    await site.start();
    await waitUntil('one run is left', async () => (await site.processes('alpha', 'baton-run')).length === 1);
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
      ['ms from a time-out until all processes are known to be gone', formatSpread(lateMs)],
    ];
    const missed = lateMs.flatMap((ms) => (ms > LATE_MS ? `a time-out came ${ms} ms late, budget ${LATE_MS} ms` : []));
    return { figures: { keeperMb, runMb, lateMs }, text: formatBenchTable(rows), missed };
  });
}

const MEASURES: Record<string, (runs: number, say: Log) => Promise<BenchResult>> = { outages, checks, keeper };

export const programsBench: Bench = {
  usage: `[--runs N] [--only ${Object.keys(MEASURES).join(',')}] [--json]`,
  async run(words, say) {
    const values = parseBenchOptions(words, OPTIONS);
    const refusal =
      missingProgramHint('haproxy', 'haproxy') ??
      missingProgramHint('nginx', 'nginx-light') ??
      missingProgramHint('systemd-run', 'systemd');
    if (refusal !== null) throw new UsageError(refusal);
    const all: BenchResult = { figures: {}, text: [], missed: [] };
    for (const name of parseChoiceOption('only', values.only, Object.keys(MEASURES))) {
      const { figures, text, missed } = await MEASURES[name]!(parseCountOption('runs', values.runs, 5), say);
      say(`${name}: done`);
      Object.assign(all.figures, figures);
      all.text.push('', ...text);
      all.missed.push(...missed);
    }
    return all;
  },
};
