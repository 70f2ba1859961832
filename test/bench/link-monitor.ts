/** Runs link monitors of several sizes on a healthy network, and reports the cost of one host and any false alarm. */

import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { MONITOR_TIMING } from '../../src/cli/setup/pause-tolerance.js';
import { TIMING_PROFILES } from '../../src/config/timing.js';
import { waitUntil } from '../kit/wait.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, type Bench, type BenchResult } from './bench.js';
import { cpuSeconds, daemonIn, rssMb } from './idle.js';
import { GATEWAY, scenario } from './network.js';
import { activeLabs, destroyLab, closelyFor } from './outage.js';
import { formatBenchTable } from './table.js';

const OPTIONS = {
  nodes: { type: 'string' },
  over: { type: 'string' },
  timing: { type: 'string' },
  standby: { type: 'boolean' },
  json: { type: 'boolean' },
} as const;
/** `monitor` is the timing that `baton init --monitor` writes. */
const TIMINGS = ['monitor', ...Object.keys(TIMING_PROFILES)];
const HEALTHY_WITHIN_MS = 180_000;
/** The daemons need this long to compile their code and to end their first tests. */
const SETTLE_MS = 20_000;
/** The status of one node is read at this interval, because a fault can appear in it without an alarm. */
const LOOK_EVERY_MS = 2000;
const PROGRESS_EVERY_MS = 60_000;

/** The totals of one node, or their rates per second. */
type Counters = Record<'cpuS' | 'sent' | 'received' | 'sentBytes', number>;

interface Plan {
  timing: string;
  /** Whether each host has a second interface, on the other switch. */
  hasStandby: boolean;
  overS: number;
}

function monitorNetwork(names: readonly string[], { timing, hasStandby }: Plan): Scenario {
  const each = (of: (n: number) => object): object => Object.fromEntries(names.map((name, i) => [name, of(i + 1)]));
  return scenario(
    'link-monitor',
    {
      switches: ['left', 'right'],
      trunks: ['left-right'],
      nodes: each(() => ({ eth0: 'left', ...(hasStandby && { eth1: 'right' }) })),
      clients: { router: { switch: 'left', addresses: [`${GATEWAY}/24`] } },
    },
    {
      timing: timing === 'monitor' ? MONITOR_TIMING.value : timing,
      nets: { public: { heartbeat: 'public', targets: [GATEWAY] } },
      nodes: each((n) => ({
        public: { primary: 'eth0', standby: hasStandby ? ['eth1'] : [], address: `10.77.0.${n}/24` },
      })),
    },
  );
}

function readCounters(pid: number): Counters {
  const nics = [...readFileSync(`/proc/${pid}/net/dev`, 'utf8').matchAll(/^\s*eth\d:(.*)$/gm)];
  const column = (i: number): number =>
    nics.reduce((sum, [, fields]) => sum + Number(fields!.trim().split(/\s+/)[i]), 0);
  return { cpuS: cpuSeconds(pid), received: column(1), sentBytes: column(8), sent: column(9) };
}

async function waitUntilHealthy(lab: NamespacesLab, names: readonly string[]): Promise<void> {
  await waitUntil(
    'a healthy cluster',
    async () => {
      await sleep(LOOK_EVERY_MS);
      const statuses = await Promise.all(names.map((name) => lab.status(name)));
      return statuses.every(
        (it) => it?.nics.every(({ health }) => health === 'up') && it.peers.every(({ health }) => health === 'alive'),
      );
    },
    closelyFor(HEALTHY_WITHIN_MS),
  );
}

/** Returns the false findings of that time: alarms, located faults, and interfaces or nodes that were marked down. */
async function watch(
  lab: NamespacesLab,
  names: readonly string[],
  overMs: number,
  log: (line: string) => void,
): Promise<string[]> {
  const findings = new Set<string>();
  for (let turn = 1; lab.now() < overMs; turn++) {
    await lab.runUntil(Math.min(overMs, turn * LOOK_EVERY_MS));
    const node = names[turn % names.length]!;
    const status = await lab.status(node);
    if (status === null) findings.add(`${node} did not answer`);
    for (const { state, kind } of status?.nets[0]?.quality?.faults ?? []) {
      findings.add(`${node} showed a ${state} ${kind}`);
    }
    if ((turn * LOOK_EVERY_MS) % PROGRESS_EVERY_MS === 0) log(`${Math.round(lab.now() / 1000)} of ${overMs / 1000} s`);
  }
  for (const { at, node, event, cause, to = '' } of lab.journal()) {
    if (at > 0 && (event === 'alarm-raised' || /^(down|lost)/.test(to))) {
      findings.add(`${node}: ${event} ${to} (${cause})`);
    }
  }
  return [...findings];
}

async function measure(count: number, plan: Plan, log: (line: string) => void): Promise<BenchResult> {
  const { timing, hasStandby, overS } = plan;
  const names = Array.from({ length: count }, (_, i) => `n${i + 1}`);
  const lab = new NamespacesLab();
  activeLabs.add(lab);
  try {
    await lab.build(monitorNetwork(names, plan));
    for (const name of names) await lab.startDaemon(name);
    lab.begin();
    await waitUntilHealthy(lab, names);
    log(`${names.length} nodes are healthy`);
    await sleep(SETTLE_MS);
    const pids = names.map((name) => daemonIn(lab.namespaceOf(name)));
    lab.begin();
    const before = pids.map(readCounters);
    const missed = await watch(lab, names, overS * 1000, log);
    const [after, passedS] = [pids.map(readCounters), lab.now() / 1000];
    const rates = (key: keyof Counters, scale = 1): number[] =>
      after.map((it, i) => (scale * (it[key] - before[i]![key])) / passedS);
    const perNode = {
      'CPU (% of a core)': rates('cpuS', 100),
      'memory (MB)': pids.map(rssMb),
      'frames sent a second': rates('sent'),
      'frames received a second': rates('received'),
      'kbit sent a second': rates('sentBytes', 8 / 1000),
    };
    const rows = Object.entries(perNode).map(([name, values]) => [
      name,
      (values.reduce((sum, value) => sum + value) / values.length).toFixed(1),
      Math.max(...values).toFixed(1),
    ]);
    const title = `${names.length} nodes with ${hasStandby ? 'two interfaces' : 'one interface'} and timing ${timing}, over ${overS} s: ${missed.length} false findings`;
    const text = ['', title, '', ...formatBenchTable([['each node', 'mean', 'most'], ...rows])];
    return { figures: { nodes: names.length, ...plan, perNode }, text, missed };
  } finally {
    await destroyLab(lab);
  }
}

export const linkMonitorBench: Bench = {
  usage: `[--nodes 8,24] [--over 600] [--timing ${TIMINGS.join('|')}] [--standby] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, OPTIONS);
    const counts = (options.nodes ?? '8,24').split(',').map((text) => parseCountOption('nodes', text, 8));
    const [timing] = parseChoiceOption('timing', options.timing ?? 'monitor', TIMINGS);
    const overS = parseCountOption('over', options.over, 600);
    const plan = { timing: timing!, hasStandby: options.standby === true, overS };
    const results: BenchResult[] = [];
    for (const count of counts) results.push(await measure(count, plan, log));
    return {
      figures: { monitors: results.map(({ figures }) => figures) },
      text: results.flatMap(({ text }) => text),
      missed: results.flatMap(({ missed }) => missed),
    };
  },
};
