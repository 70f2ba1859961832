/**
 * What an administrator sees in the first minutes: CPU and memory of the daemon that holds the one package of two nodes, beside keepalived
 * with the same detection time; and the CPU of a start and of a command.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { count, UsageError, type Bench } from './bench.js';
import { spreadOf } from './figures.js';
import { timesIn } from './idle.js';
import { Keepalived, missing } from './keepalived.js';
import { floatingAddresses, takeoverNetwork } from './network.js';
import { raise, takeDown } from './outage.js';
import { processesOf } from './steadiness.js';
import { showSpread, table } from './table.js';
import { timings, untilWell } from './takeover.js';

const OPTIONS = {
  runs: { type: 'string' },
  after: { type: 'string' },
  over: { type: 'string' },
  json: { type: 'boolean' },
} as const;

const NODES = ['alpha', 'beta'];
const TIMING = timings()[1]!;
const BATON = fileURLToPath(new URL('../../../bin/baton.js', import.meta.url));
const EMPTY = fileURLToPath(new URL('../../../test/bench/empty-daemon.cjs', import.meta.url));
/** A command takes a few ticks of the clock that counts its CPU: so many in a row are counted together. */
const IN_A_ROW = 10;
const STARTS_WITHIN_MS = 30_000;

const CPU_PERCENT = 2;
const MEMORY_MB = 50;
const START_MS = 300;
const COMMAND_MS = 150;

type Program = 'baton' | 'keepalived';

interface IdleCost {
  program: Program;
  /** Since it holds the package. */
  afterS: number;
  /** Of windows that follow each other. */
  cpuPercent: number[];
  /** At the end of each. Proportional: what processes share counts once. */
  memoryMb: number[];
}

interface Costs {
  idle: IdleCost[];
  /** CPU milliseconds until the first heartbeat, the short-lived process that reads the file included. */
  startMs: Record<string, number[]>;
  /** The same of a program that has as many threads and processes, and does nothing. */
  emptyMs: Record<string, number[]>;
  /** CPU milliseconds of one call, each of `IN_A_ROW`. */
  commandMs: Record<string, number[]>;
}

interface Plan {
  runs: number;
  /** Seconds. */
  after: number[];
  overS: number;
}

function read(words: readonly string[]): Plan {
  try {
    const { values } = parseArgs({ args: [...words], options: OPTIONS });
    return {
      runs: count('runs', values.runs, 5),
      after: (values.after ?? '60,600').split(',').map((text) => count('after', text, 60)),
      overS: count('over', values.over, 10),
    };
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError((error as Error).message);
  }
}

export function memoryMb(pid: number): number {
  return Number(/^Pss:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1] ?? NaN) / 1024;
}

const sum = (values: readonly number[]): number => values.reduce((all, each) => all + each, 0);

async function measureIdle(lab: NamespacesLab, program: Program, { runs, after, overS }: Plan): Promise<IdleCost[]> {
  await untilWell(lab, floatingAddresses(1));
  const from = performance.now();
  const costs: IdleCost[] = [];
  for (const afterS of after) {
    await sleep(Math.max(0, from + afterS * 1000 - performance.now()));
    const pids = processesOf(lab.namespaceOf('alpha'), program);
    const cost: IdleCost = { program, afterS, cpuPercent: [], memoryMb: [] };
    for (let run = 0; run < runs; run++) {
      const before = { cpuMs: sum(pids.map(ownCpuMs)), at: performance.now() };
      await sleep(overS * 1000);
      cost.cpuPercent.push(((sum(pids.map(ownCpuMs)) - before.cpuMs) / (performance.now() - before.at)) * 100);
      cost.memoryMb.push(sum(pids.map(memoryMb)));
    }
    costs.push(cost);
  }
  return costs;
}

/** Datagrams that left the namespace of that process. */
function datagramsOut(pid: number): number {
  const lines = readFileSync(`/proc/${pid}/net/snmp`, 'utf8').split('\n');
  const [names = '', values = ''] = lines.filter((line) => line.startsWith('Udp:'));
  return Number(values.split(' ')[names.split(' ').indexOf('OutDatagrams')]);
}

/** Of its threads that live. Finer than the ticks of /proc/PID/stat. */
function ownCpuMs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`).map((task) =>
    readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'),
  );
  return sum(threads.map(parseFloat)) / 1e6;
}

/** With the processes that it waited for. */
function allCpuMs(pid: number): number {
  return ownCpuMs(pid) + timesIn(readFileSync(`/proc/${pid}/stat`, 'utf8')).children * 1000;
}

/** `isFirst`: as after a boot, an edit or an upgrade, when the cluster file has to be read. */
async function measureStart(lab: NamespacesLab, isFirst: boolean): Promise<number> {
  const namespace = lab.namespaceOf('alpha');
  if (isFirst) rmSync(join(runDirectoryIn(namespace), 'reading.json'));
  await lab.inflict({ fault: 'kill', node: 'alpha' });
  const healed = lab.heal({ fault: 'kill', node: 'alpha' });
  const deadline = performance.now() + STARTS_WITHIN_MS;
  const until = async <T>(found: () => T | undefined | false): Promise<T> => {
    for (; performance.now() < deadline; await sleep(1)) {
      const it = found();
      if (it) return it;
    }
    throw new Error('the daemon sends no heartbeat');
  };
  const pid = await until(() => processesOf(namespace, 'baton')[0]);
  const before = datagramsOut(pid);
  await until(() => datagramsOut(pid) > before);
  const cpuMs = allCpuMs(pid);
  await healed;
  return cpuMs;
}

function measureEmptyStart(isFirst: boolean): number {
  const told = execFileSync(process.execPath, [EMPTY, ...(isFirst ? ['reader'] : [])], { encoding: 'utf8' });
  const { user, system, stat } = JSON.parse(told) as NodeJS.CpuUsage & { stat: string };
  return (user + system) / 1000 + timesIn(stat).children * 1000;
}

/** As the daemon there was told. */
function runDirectoryIn(namespace: string): string {
  const [pid] = processesOf(namespace, 'baton');
  const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
  return words[words.indexOf('--run-dir') + 1]!;
}

function measureCommand(...words: string[]): number {
  const command = [process.execPath, BATON, ...words].map((word) => `'${word}'`).join(' ');
  const script = `for i in $(seq ${IN_A_ROW}); do ${command} > /dev/null || exit 1; done; cat /proc/$$/stat`;
  const { status, stdout, stderr } = spawnSync('sh', ['-c', script], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`baton ${words.join(' ')}: ${stderr.trim()}`);
  return (timesIn(stdout).children * 1000) / IN_A_ROW;
}

function measureCommands(lab: NamespacesLab, runs: number): Costs['commandMs'] {
  const each = (...words: string[]): number[] => Array.from({ length: runs }, () => measureCommand(...words));
  return { status: each('status', '--run-dir', runDirectoryIn(lab.namespaceOf('alpha'))), '--help': each('--help') };
}

/** By turns, since the speed of a shared machine changes. */
async function measureStarts(lab: NamespacesLab, runs: number): Promise<Pick<Costs, 'startMs' | 'emptyMs'>> {
  const [startMs, emptyMs]: [Costs['startMs'], Costs['emptyMs']] = [{}, {}];
  for (let run = 0; run < runs; run++)
    for (const isFirst of [false, true]) {
      const name = isFirst ? 'a first start' : 'a restart';
      (startMs[name] ??= []).push(await measureStart(lab, isFirst));
      (emptyMs[name] ??= []).push(measureEmptyStart(isFirst));
    }
  return { startMs, emptyMs };
}

async function measureKeepalived(plan: Plan): Promise<IdleCost[]> {
  const lab = await raise(takeoverNetwork(TIMING, 1, undefined, NODES), false);
  const folder = mkdtempSync(join(tmpdir(), 'baton-bench-keepalived-'));
  const daemons = NODES.map((node, rank) => {
    const place = { node, namespace: lab.namespaceOf(node), folder: join(folder, node), rank };
    return new Keepalived(place, TIMING.keepalivedS, floatingAddresses(1));
  });
  try {
    for (const daemon of daemons) daemon.start();
    return await measureIdle(lab, 'keepalived', plan);
  } finally {
    for (const daemon of daemons) await daemon.end('SIGKILL');
    await takeDown(lab);
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Both programs idle at the same time, each in a network of its own. */
async function measure(plan: Plan, say: (line: string) => void): Promise<Costs> {
  const lab = await raise(takeoverNetwork(TIMING, 1, undefined, NODES), true);
  try {
    const idle = await Promise.all([measureIdle(lab, 'baton', plan), measureKeepalived(plan)]);
    say('idle: measured');
    const commandMs = measureCommands(lab, plan.runs);
    say('commands: measured');
    return { idle: idle.flat(), commandMs, ...(await measureStarts(lab, plan.runs)) };
  } finally {
    await takeDown(lab);
  }
}

function missedBy({ idle, startMs, commandMs }: Costs): string[] {
  const over = (what: string, found: number, most: number, unit: string): string[] =>
    found <= most ? [] : [`${what}: ${found.toFixed(1)} ${unit}, budget ${most} ${unit}`];
  const median = (values: readonly number[]): number => spreadOf(values)?.median ?? NaN;
  return [
    ...idle.flatMap(({ program, afterS, cpuPercent, memoryMb: mb }) =>
      program === 'keepalived'
        ? []
        : [
            ...over(`idle after ${afterS} s`, median(cpuPercent), CPU_PERCENT, '% of a core'),
            ...over(`memory after ${afterS} s`, median(mb), MEMORY_MB, 'MB'),
          ],
    ),
    ...Object.entries(startMs).flatMap(([name, ms]) => over(name, median(ms), START_MS, 'ms of CPU')),
    ...Object.entries(commandMs).flatMap(([name, ms]) => over(`baton ${name}`, median(ms), COMMAND_MS, 'ms of CPU')),
  ];
}

export const footprint: Bench = {
  usage: '[--runs N] [--after 60,600] [--over S] [--json]',
  async run(words, say) {
    const plan = read(words);
    const refusal = missing();
    if (refusal !== null) throw new UsageError(refusal);
    const costs = await measure(plan, say);
    const idle = costs.idle.map(({ program, afterS, cpuPercent, memoryMb: mb }) => [
      program,
      `${afterS} s`,
      showSpread(cpuPercent, 2),
      showSpread(mb),
    ]);
    const rows = Object.entries({ ...costs.startMs, ...costs.commandMs }).map(([name, ms]) => [
      name,
      showSpread(ms),
      showSpread(costs.emptyMs[name] ?? []),
    ]);
    const text = [
      '',
      `The holder of two nodes, idle: median (range) of ${plan.runs} windows of ${plan.overS} s`,
      '',
      ...table([['program', 'after', 'CPU % of a core', 'MB, proportional'], ...idle]),
      '',
      'CPU ms, of a start until the first heartbeat: median (range)',
      '',
      ...table([['', 'baton', 'an empty program of that shape'], ...rows]),
    ];
    return { figures: { footprint: costs }, text, missed: missedBy(costs) };
  },
};
