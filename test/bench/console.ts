/**
 * Measures the CPU and memory cost of the web console for batond and its companion process: without `console`, with no
 * viewers, and with viewers. With `--minutes`, it shows instead where the memory settles in a cluster that is in use.
 */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { consoleScenario, numberedPackageConfig } from '../companion/console/network.js';
import { parseCountOption, parseBenchOptions, type Bench } from './bench.js';
import { cpuSeconds, rssMb } from './idle.js';
import { activeLabs, destroyLab } from './outage.js';

const NODES = ['alpha', 'beta', 'gamma'];
const WATCHERS = fileURLToPath(new URL('console-watchers.js', import.meta.url));
const SETTLED_BUDGET_MB = 200;

interface Cost {
  cpuPercent: number;
  rssMb: number;
}

interface Row {
  what: string;
  batond: Cost;
  /** The cost of the companion process and its HTTP process. It is null if none is running. */
  companion: Cost | null;
  /** The resident memory of all these processes, in which the files that they share count once. */
  togetherMb: number;
}

/** PSS would understate the memory of a server, because the other nodes of the lab share the same Node.js binary. */
function residentTogetherMb(pids: readonly number[]): number {
  const megabytes = (field: string): number[] =>
    pids.map((pid) => parseInt(readFileSync(`/proc/${pid}/status`, 'utf8').split(`${field}:`)[1]!) / 1024);
  return megabytes('RssAnon').reduce((sum, each) => sum + each, Math.max(...megabytes('RssFile')));
}

/** Returns the PID of the process on alpha whose command line matches, or null. */
function pidOf(lab: NamespacesLab, command: RegExp): number | null {
  const { stdout } = spawnSync('ip', ['netns', 'pids', lab.namespaceOf('alpha')], { encoding: 'utf8' });
  const pid = stdout
    .split('\n')
    .find((one) => one !== '' && command.test(readFileSync(`/proc/${one}/cmdline`, 'utf8').replaceAll('\0', ' ')));
  return pid === undefined ? null : Number(pid);
}

/** Measures after a warm-up that lasts as long as the measurement, so that V8 has compiled the hot code. */
async function measure(lab: NamespacesLab, what: string, seconds: number): Promise<Row> {
  await sleep(seconds * 1000);
  const costOf = async (pid: number): Promise<Cost> => {
    const [cpu, at] = [cpuSeconds(pid), performance.now()];
    await sleep(seconds * 1000);
    return { cpuPercent: ((cpuSeconds(pid) - cpu) / (performance.now() - at)) * 100_000, rssMb: rssMb(pid) };
  };
  const daemon = pidOf(lab, /baton\.js daemon/)!;
  const beside = pidOf(lab, /^baton-companion/);
  const http = pidOf(lab, /^baton-http/);
  const [batond, companion, server] = await Promise.all([
    costOf(daemon),
    beside === null ? null : costOf(beside),
    http === null ? null : costOf(http),
  ]);
  if (companion && server) {
    companion.cpuPercent += server.cpuPercent;
    companion.rssMb += server.rssMb;
  }
  const togetherMb = residentTogetherMb([daemon, beside, http].filter((pid) => pid !== null));
  return { what, batond, companion, togetherMb };
}

async function onCluster(more: object, use: (lab: NamespacesLab) => Promise<void>): Promise<void> {
  const lab = new NamespacesLab();
  activeLabs.add(lab);
  try {
    await lab.build(
      consoleScenario(NODES, {
        packages: { web: numberedPackageConfig(NODES, 0), mail: numberedPackageConfig(NODES.toReversed(), 1) },
        ...more,
      }),
    );
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    await use(lab);
  } finally {
    await destroyLab(lab);
  }
}

async function watched<T>(lab: NamespacesLab, watchers: number, use: () => Promise<T>): Promise<T> {
  const token = (await lab.runCommand('alpha', ['console', '--token'])).stdout.trim();
  const words = [
    'netns',
    'exec',
    lab.namespaceOf('alpha'),
    process.execPath,
    WATCHERS,
    'http://127.0.0.1:7780/',
    token,
    String(watchers),
  ];
  const child = spawn('ip', words, { stdio: 'inherit' });
  const ended = once(child, 'exit');
  try {
    const result = await use();
    if (child.exitCode !== null) throw new Error('the watchers did not stay');
    return result;
  } finally {
    child.kill();
    await ended;
  }
}

/** Moves a package to or from alpha each minute while one viewer watches, and returns the memory before each move. */
async function measureGrowth(minutes: number, say: (line: string) => void): ReturnType<Bench['run']> {
  const togetherMb: number[] = [];
  await onCluster({ console: {} }, async (lab) => {
    await sleep(10_000);
    await watched(lab, 1, async () => {
      for (let minute = 1; minute <= minutes; minute++) {
        togetherMb.push((await measure(lab, 'one watcher', 30)).togetherMb);
        say(`minute ${minute}: ${togetherMb.at(-1)!.toFixed(0)} MB`);
        const { code, stderr } = await lab.runCommand('alpha', ['package', 'move', 'web', '--to', NODES[minute % 2]!]);
        if (code !== 0) throw new Error(`the move failed: ${stderr}`);
      }
    });
  });
  const settledMb = Math.max(...togetherMb.slice(-10));
  return {
    figures: { togetherMb },
    text: [`All processes of one node used at most ${settledMb.toFixed(0)} MB in the last ten minutes.`],
    missed: settledMb > SETTLED_BUDGET_MB ? [`the processes use more than ${SETTLED_BUDGET_MB} MB`] : [],
  };
}

export const webConsoleBench: Bench = {
  usage: '[--seconds 60] [--watchers 10] [--minutes N] [--json]',
  async run(words, say) {
    const given = parseBenchOptions(words, {
      seconds: { type: 'string' },
      watchers: { type: 'string' },
      minutes: { type: 'string' },
      json: { type: 'boolean' },
    });
    if (given.minutes !== undefined) return measureGrowth(parseCountOption('minutes', given.minutes, 60), say);
    const [seconds, watchers] = [
      parseCountOption('seconds', given.seconds, 60),
      parseCountOption('watchers', given.watchers, 10),
    ];
    const rows: Row[] = [];
    const keep = (row: Row): void => say(`measured ${rows.push(row)} of 3: ${row.what}`);
    await onCluster({}, async (lab) => keep(await measure(lab, 'no console', seconds)));
    await onCluster({ console: {} }, async (lab) => {
      keep(await measure(lab, 'no watcher', seconds));
      keep(await watched(lab, watchers, () => measure(lab, `${watchers} watchers`, seconds)));
    });
    const shown = (cost: Cost | null): string =>
      cost === null ? 'none runs' : `${cost.cpuPercent.toFixed(2)} %, ${cost.rssMb.toFixed(0)} MB`;
    return {
      figures: { seconds, rows },
      text: [
        `Three nodes of three NICs, two packages; share of a core over ${seconds} s, and resident memory`,
        '',
        '| | batond | companion and HTTP process | together |',
        '| --- | --- | --- | --- |',
        ...rows.map(
          (it) => `| ${it.what} | ${shown(it.batond)} | ${shown(it.companion)} | ${it.togetherMb.toFixed(0)} MB |`,
        ),
      ],
      missed: rows[0]!.companion === null ? [] : ['a companion runs though nothing asks for it'],
    };
  },
};
