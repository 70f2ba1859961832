/**
 * Measures what an administrator sees in the first minutes: the CPU and memory use of the active daemon in a two-node
 * cluster with one package, compared with keepalived at the same detection time. It also measures the CPU time of a
 * start and of a command.
 */

import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { FRUGAL } from '../../src/cli/setup/pause-tolerance.js';
import { poll, waitUntil } from '../kit/wait.js';
import { parseCountOption, UsageError, type Bench } from './bench.js';
import { computeSpread } from './figures.js';
import { rssMb, parseCpuTimes } from './idle.js';
import { whyKeepalivedUnavailable, withKeepalived } from './keepalived.js';
import { floatingAddresses, standbyNetwork, takeoverNetwork } from './network.js';
import { startBenchLab, destroyLab } from './outage.js';
import { findProgramPids } from './steadiness.js';
import { formatSpread, formatBenchTable } from './table.js';
import { takeoverTimings, waitUntilAddressesStable } from './takeover.js';
import { startUnrelatedRequests } from './unrelated-requests.js';

const OPTIONS = {
  runs: { type: 'string' },
  after: { type: 'string' },
  over: { type: 'string' },
  json: { type: 'boolean' },
} as const;

const NODES = ['alpha', 'beta'];
const TIMING = takeoverTimings()[1]!;
const BATON = fileURLToPath(new URL('../../../bin/baton.js', import.meta.url));
const EMPTY = fileURLToPath(new URL('../../../test/bench/empty-daemon.cjs', import.meta.url));
/**
 * The number of commands that are measured together, because a single one takes only a few ticks of the CPU accounting
 * clock.
 */
const IN_A_ROW = 10;
const STARTS_WITHIN_MS = 30_000;
const RESTART = 'a restart';
const BUSY_LAN = 'standby interface, IPv4 and IPv6, 1,000 unrelated requests a second';

const CPU_PERCENT = 2;
// These two budgets leave less than a tenth of room on an Intel Xeon at 2 GHz, the slowest machine of the benchmarks.
const MEMORY_MB = 60;
const START_MS = 400;
const COMMAND_MS = 150;

type Program = 'baton' | 'keepalived';

/** The public network of a node. In every set-up a client pings each virtual IP every millisecond. */
type SetUp =
  | 'one interface, IPv4'
  | 'one interface, IPv4, timing for virtual machines'
  | 'standby interface, IPv4 and IPv6'
  | typeof BUSY_LAN;

interface IdleCost {
  program: Program;
  setUp: SetUp;
  /** The seconds since the node became active for the package. */
  afterS: number;
  /** The CPU usage in each of several consecutive windows. */
  cpuPercent: number[];
  /** The proportional set size at the end of each window, in which shared memory counts only once. */
  memoryMb: number[];
  /** Resident set size at the end of each window, as `ps` shows it. */
  residentMb: number[];
}

interface Costs {
  idle: IdleCost[];
  /** CPU milliseconds until the first heartbeat, including the short-lived process that reads the configuration file. */
  startMs: Record<string, number[]>;
  /** The same measurement for a program that has as many threads and processes but does no work. */
  emptyMs: Record<string, number[]>;
  /** CPU milliseconds per command, each averaged over `IN_A_ROW` calls. */
  commandMs: Record<string, number[]>;
}

interface Plan {
  runs: number;
  /** The times at which measurements start, in seconds. */
  after: number[];
  overS: number;
}

function read(words: readonly string[]): Plan {
  try {
    const { values } = parseArgs({ args: [...words], options: OPTIONS });
    return {
      runs: parseCountOption('runs', values.runs, 5),
      after: (values.after ?? '60,600').split(',').map((text) => parseCountOption('after', text, 60)),
      overS: parseCountOption('over', values.over, 10),
    };
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError((error as Error).message);
  }
}

export function memoryMb(pid: number): number {
  return Number(/^Pss:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1] ?? NaN) / 1024;
}

const sum = (values: readonly number[]): number => values.reduce((all, each) => all + each, 0);

async function measureIdle(
  lab: NamespacesLab,
  program: Program,
  setUp: SetUp,
  { runs, after, overS }: Plan,
): Promise<IdleCost[]> {
  await waitUntilAddressesStable(lab, floatingAddresses(1));
  const from = performance.now();
  const costs: IdleCost[] = [];
  for (const afterS of after) {
    await sleep(Math.max(0, from + afterS * 1000 - performance.now()));
    const pids = findProgramPids(lab.namespaceOf('alpha'), program);
    const cost: IdleCost = { program, setUp, afterS, cpuPercent: [], memoryMb: [], residentMb: [] };
    for (let run = 0; run < runs; run++) {
      const before = { cpuMs: sum(pids.map(ownCpuMs)), at: performance.now() };
      await sleep(overS * 1000);
      cost.cpuPercent.push(((sum(pids.map(ownCpuMs)) - before.cpuMs) / (performance.now() - before.at)) * 100);
      cost.memoryMb.push(sum(pids.map(memoryMb)));
      cost.residentMb.push(sum(pids.map(rssMb)));
    }
    costs.push(cost);
  }
  return costs;
}

/** Returns the number of UDP datagrams sent from the network namespace of the process. */
function datagramsOut(pid: number): number {
  const lines = readFileSync(`/proc/${pid}/net/snmp`, 'utf8').split('\n');
  const [names = '', values = ''] = lines.filter((line) => line.startsWith('Udp:'));
  return Number(values.split(' ')[names.split(' ').indexOf('OutDatagrams')]);
}

/** Returns the CPU time of the process's live threads. It is more precise than the ticks in /proc/PID/stat. */
function ownCpuMs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`).map((task) =>
    readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'),
  );
  return sum(threads.map(parseFloat)) / 1e6;
}

/** Returns the CPU time of the process, including the children that it has reaped. */
function allCpuMs(pid: number): number {
  return ownCpuMs(pid) + parseCpuTimes(readFileSync(`/proc/${pid}/stat`, 'utf8')).children * 1000;
}

/**
 * Measures the CPU time of a start. With `isFirst`, the configuration file must be parsed, as after a boot, an edit or
 * an upgrade.
 */
async function measureStart(lab: NamespacesLab, isFirst: boolean): Promise<number> {
  const namespace = lab.namespaceOf('alpha');
  if (isFirst) rmSync(join(runDirectoryIn(namespace), 'reading.json'));
  await lab.injectFault({ fault: 'kill', node: 'alpha' });
  const healed = lab.clearFault({ fault: 'kill', node: 'alpha' });
  const options = { withinMs: STARTS_WITHIN_MS, everyMs: 1 };
  const pid = await poll(() => findProgramPids(namespace, 'baton')[0], options);
  if (pid === undefined) throw new Error('the daemon did not start');
  const before = datagramsOut(pid);
  await waitUntil('the daemon sends a heartbeat', () => datagramsOut(pid) > before, options);
  const cpuMs = allCpuMs(pid);
  await healed;
  return cpuMs;
}

function measureEmptyStart(isFirst: boolean): number {
  const told = execFileSync(process.execPath, [EMPTY, ...(isFirst ? ['reader'] : [])], { encoding: 'utf8' });
  const { user, system, stat } = JSON.parse(told) as NodeJS.CpuUsage & { stat: string };
  return (user + system) / 1000 + parseCpuTimes(stat).children * 1000;
}

/** Returns the `--run-dir` argument of the daemon in the namespace. */
function runDirectoryIn(namespace: string): string {
  const [pid] = findProgramPids(namespace, 'baton');
  const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
  return words[words.indexOf('--run-dir') + 1]!;
}

function measureCommand(...words: string[]): number {
  const command = [process.execPath, BATON, ...words].map((word) => `'${word}'`).join(' ');
  const script = `for i in $(seq ${IN_A_ROW}); do ${command} > /dev/null || exit 1; done; cat /proc/$$/stat`;
  const { status, stdout, stderr } = spawnSync('sh', ['-c', script], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`baton ${words.join(' ')}: ${stderr.trim()}`);
  return (parseCpuTimes(stdout).children * 1000) / IN_A_ROW;
}

function measureCommands(lab: NamespacesLab, runs: number): Costs['commandMs'] {
  const each = (...words: string[]): number[] => Array.from({ length: runs }, () => measureCommand(...words));
  return { status: each('status', '--run-dir', runDirectoryIn(lab.namespaceOf('alpha'))), '--help': each('--help') };
}

/** Measures baton and the baseline program alternately, because the speed of a shared machine varies. */
async function measureStarts(lab: NamespacesLab, runs: number): Promise<Pick<Costs, 'startMs' | 'emptyMs'>> {
  const [startMs, emptyMs]: [Costs['startMs'], Costs['emptyMs']] = [{}, {}];
  for (let run = 0; run < runs; run++) {
    for (const isFirst of [false, true]) {
      const name = isFirst ? 'a first start' : RESTART;
      (startMs[name] ??= []).push(await measureStart(lab, isFirst));
      (emptyMs[name] ??= []).push(measureEmptyStart(isFirst));
    }
  }
  return { startMs, emptyMs };
}

async function measureKeepalived(plan: Plan): Promise<IdleCost[]> {
  const lab = await startBenchLab(takeoverNetwork(TIMING, 1, undefined, NODES), false);
  try {
    return await withKeepalived(lab, NODES, TIMING.keepalivedS, floatingAddresses(1), () =>
      measureIdle(lab, 'keepalived', 'one interface, IPv4', plan),
    );
  } finally {
    await destroyLab(lab);
  }
}

async function measureSetUp(setUp: SetUp, network: Scenario, plan: Plan): Promise<IdleCost[]> {
  const lab = await startBenchLab(network, true);
  try {
    if (setUp === BUSY_LAN) startUnrelatedRequests(lab.namespaceOf('client'));
    return await measureIdle(lab, 'baton', setUp, plan);
  } finally {
    await destroyLab(lab);
  }
}

/** All set-ups are measured at the same time, each in its own network, because the speed of a shared machine varies. */
async function measure(plan: Plan, say: (line: string) => void): Promise<Costs> {
  const lab = await startBenchLab(takeoverNetwork(TIMING, 1, undefined, NODES), true);
  try {
    const idle = await Promise.all([
      measureIdle(lab, 'baton', 'one interface, IPv4', plan),
      measureSetUp(
        'one interface, IPv4, timing for virtual machines',
        takeoverNetwork({ ...TIMING, cluster: FRUGAL }, 1, undefined, NODES),
        plan,
      ),
      measureSetUp('standby interface, IPv4 and IPv6', standbyNetwork('plain', 'dual-stack'), plan),
      measureSetUp(BUSY_LAN, standbyNetwork('plain', 'dual-stack'), plan),
      measureKeepalived(plan),
    ]);
    say('idle: measured');
    const commandMs = measureCommands(lab, plan.runs);
    say('commands: measured');
    return { idle: idle.flat(), commandMs, ...(await measureStarts(lab, plan.runs)) };
  } finally {
    await destroyLab(lab);
  }
}

function missedBy({ idle, startMs, commandMs }: Costs): string[] {
  const over = (what: string, found: number, most: number, unit: string): string[] =>
    found <= most ? [] : [`${what}: ${found.toFixed(1)} ${unit}, budget ${most} ${unit}`];
  const median = (values: readonly number[]): number => computeSpread(values)?.median ?? NaN;
  return [
    // The budgets were set for one interface. The other set-ups are only reported.
    ...idle.flatMap(({ program, setUp, afterS, cpuPercent, memoryMb: mb }) =>
      program === 'keepalived' || setUp !== 'one interface, IPv4'
        ? []
        : [
            ...over(`idle after ${afterS} s`, median(cpuPercent), CPU_PERCENT, '% of a core'),
            ...over(`memory after ${afterS} s`, median(mb), MEMORY_MB, 'MB'),
          ],
    ),
    // Only a restart has to finish within a lease, so a first start has no budget.
    ...over(RESTART, median(startMs[RESTART] ?? []), START_MS, 'ms of CPU'),
    ...Object.entries(commandMs).flatMap(([name, ms]) => over(`baton ${name}`, median(ms), COMMAND_MS, 'ms of CPU')),
  ];
}

export const footprintBench: Bench = {
  usage: '[--runs N] [--after 60,600] [--over S] [--json]',
  async run(words, say) {
    const plan = read(words);
    const refusal = whyKeepalivedUnavailable();
    if (refusal !== null) throw new UsageError(refusal);
    const costs = await measure(plan, say);
    const idle = costs.idle.map(({ program, setUp, afterS, cpuPercent, memoryMb: mb, residentMb }) => [
      `${program}, ${setUp}`,
      `${afterS} s`,
      formatSpread(cpuPercent, 2),
      formatSpread(mb),
      formatSpread(residentMb),
    ]);
    const rows = Object.entries({ ...costs.startMs, ...costs.commandMs }).map(([name, ms]) => [
      name,
      formatSpread(ms),
      formatSpread(costs.emptyMs[name] ?? []),
    ]);
    const text = [
      '',
      `The active node of two, while a client pings every millisecond: median (range) of ${plan.runs} windows of ${plan.overS} s`,
      '',
      ...formatBenchTable([['program', 'after', 'CPU % of a core', 'MB, proportional', 'MB, resident'], ...idle]),
      '',
      'CPU ms, of a start until the first heartbeat: median (range)',
      '',
      ...formatBenchTable([['', 'baton', 'an empty program of that shape'], ...rows]),
    ];
    return { figures: { footprint: costs }, text, missed: missedBy(costs) };
  },
};
