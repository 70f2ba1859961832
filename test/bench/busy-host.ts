/** Measures what heavy work on the active node of two costs the clients and the daemon, with baton and with keepalived. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { Control } from '../../src/client/control.js';
import { waitUntil } from '../kit/wait.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from './bench.js';
import { HOST_LOADS, type HostLoad } from './host-loads.js';
import { parseCpuTimes, rssMb } from './idle.js';
import { whyKeepalivedUnavailable, withKeepalived } from './keepalived.js';
import { floatingAddresses, standbyNetwork } from './network.js';
import { destroyLab, hasSwitchedTo, longestGap, startBenchLab, closelyFor } from './outage.js';
import { findProgramPids } from './steadiness.js';
import { formatBenchTable } from './table.js';
import { takeoverTimings } from './takeover.js';

const TEXT = { type: 'string' } as const;
const OPTIONS = { only: TEXT, programs: TEXT, size: TEXT, over: TEXT, json: { type: 'boolean' } } as const;
const PROGRAMS = ['baton', 'keepalived'] as const;
const VIP = floatingAddresses(1)[0]!;
const WITHIN_MS = 60_000;
const BUDGET = { cpuPercent: 10, residentMb: 150 };
const COLUMNS = [
  'outageMs',
  'cpuPercent',
  'residentMb',
  'kernelStallMs',
  'daemonStallMs',
  'statusMs',
  'doctorMs',
  'interfaceFailoverMs',
] as const;

type Program = (typeof PROGRAMS)[number];
type Figures = Partial<Record<(typeof COLUMNS)[number], number>>;

/** batond lists sockets only for the protocols that its clients use. */
const SERVICE = `net.createServer((it) => it.on('error', () => {}).end()).listen(53);
const udp = dgram.createSocket('udp4', (data, from) => udp.send(data, from.port, from.address)).bind(53, '${VIP}')`;
const CLIENT = `const udp = dgram.createSocket('udp4'); setInterval(() => udp.send('query', 53, '${VIP}'), 500)`;

/** Resolves to the exit code. The lab ends any processes that are left when it is destroyed. */
async function runOn(lab: NamespacesLab, host: string, command: string[]): Promise<unknown> {
  const cwd = lab.pathOf('alpha', 'load');
  mkdirSync(cwd, { recursive: true });
  return (
    await once(spawn('ip', ['netns', 'exec', lab.namespaceOf(host), ...command], { cwd, stdio: 'ignore' }), 'exit')
  )[0];
}

const SLEEPER = `import sys, time
last = begin = time.monotonic(); longest = 0
while last < begin + int(sys.argv[1]): time.sleep(0.005); now = time.monotonic(); longest = max(longest, now - last); last = now
print(1000 * longest - 5)`;

/** Returns the longest delay of a bare real-time thread on any processor. batond has a lower priority, and cannot cause it. */
async function measureKernelStall(overS: number): Promise<number> {
  const sleepers = Array.from({ length: availableParallelism() }, (_, cpu) =>
    promisify(execFile)('taskset', ['-c', String(cpu), 'chrt', '-f', '30', 'python3', '-c', SLEEPER, String(overS)]),
  );
  return Math.max(...(await Promise.all(sleepers)).map(({ stdout }) => Number(stdout)));
}

async function measureLoad(lab: NamespacesLab, program: Program, load: HostLoad, overS: number): Promise<Figures> {
  const shell = (script: string): string[] => ['env', `SIZE=${load.size}`, 'sh', '-ec', script];
  await waitUntil('service from alpha', () => lab.currentOwner(VIP) === 'alpha', closelyFor(WITHIN_MS));
  void runOn(lab, 'alpha', [process.execPath, '-e', SERVICE]);
  void runOn(lab, 'client', [process.execPath, '-e', CLIENT]);
  if ((await runOn(lab, 'alpha', shell(load.prepare ?? ''))) !== 0) throw new Error('the load could not be prepared');
  await sleep(program === 'baton' ? 10_000 : 1000);
  const pids = findProgramPids(lab.namespaceOf('alpha'), program);
  const sum = (read: (pid: number) => number): number => pids.reduce((all, pid) => all + read(pid), 0);
  const [from, cpuBeforeMs] = [lab.now(), sum(cpuMs)];
  const kernelStall = measureKernelStall(overS);
  const code = await runOn(lab, 'alpha', ['timeout', String(overS), ...shell(`while :; do ${load.repeat}; done`)]);
  if (code !== 124) throw new Error('the load ended early');
  const cpuPercent = (100 * (sum(cpuMs) - cpuBeforeMs)) / (lab.now() - from);
  return { outageMs: longestGap(lab, from, VIP), cpuPercent, residentMb: sum(rssMb), kernelStallMs: await kernelStall };
}

/** Includes the threads that have ended, such as those that list sockets. */
function cpuMs(pid: number): number {
  return 1000 * parseCpuTimes(readFileSync(`/proc/${pid}/stat`, 'utf8')).own;
}

/** Runs while the load's tables are still full. */
async function measureOperations(lab: NamespacesLab): Promise<Figures> {
  const control = await Control.connect(lab.pathOf('alpha', 'run'));
  const { lateness } = await control.status().finally(() => control.close());
  const figures: Figures = { daemonStallMs: lateness.maxMs };
  for (const command of ['status', 'doctor'] as const) {
    const from = lab.now();
    await lab.runCommand('alpha', [command]);
    figures[`${command}Ms`] = lab.now() - from;
  }
  if (lab.currentOwner(VIP) !== 'alpha') return figures;
  const cutAt = lab.now();
  await lab.injectFault({ fault: 'cut', at: { node: 'alpha', nic: 'eth0' } });
  await waitUntil('the interface failover', () => hasSwitchedTo(lab, 'eth1', cutAt), closelyFor(WITHIN_MS));
  await sleep(2000);
  return { ...figures, interfaceFailoverMs: longestGap(lab, cutAt, VIP) };
}

async function measure(program: Program, load: HostLoad, overS: number): Promise<Figures> {
  const lab = await startBenchLab(standbyNetwork('plain', 'ipv4'), program === 'baton');
  const underLoad = (): Promise<Figures> => measureLoad(lab, program, load, overS);
  try {
    if (program === 'baton') return { ...(await underLoad()), ...(await measureOperations(lab)) };
    return await withKeepalived(lab, ['alpha', 'beta'], takeoverTimings()[1]!.keepalivedS, [VIP], underLoad);
  } finally {
    await destroyLab(lab);
  }
}

export const busyHostBench: Bench = {
  usage: '[--only LOAD,...] [--programs baton,keepalived] [--size N] [--over S] [--json]',
  async run(words, say) {
    const options = parseBenchOptions(words, OPTIONS);
    const programs = parseChoiceOption('programs', options.programs, PROGRAMS);
    const refusal = programs.includes('keepalived') ? whyKeepalivedUnavailable() : null;
    if (refusal !== null) throw new UsageError(refusal);
    const results: (Figures & { load: string; size: number; program: Program })[] = [];
    for (const load of parseChoiceOption(
      'only',
      options.only,
      Object.keys(HOST_LOADS) as (keyof typeof HOST_LOADS)[],
    )) {
      const size = parseCountOption('size', options.size, HOST_LOADS[load].size);
      for (const program of programs) {
        const figures = await measure(
          program,
          { ...HOST_LOADS[load], size },
          parseCountOption('over', options.over, 15),
        );
        results.push({ load, size, program, ...figures });
        say(`${load}, ${program}: measured`);
      }
    }
    const rows = results.map((it) => [
      it.load,
      String(it.size),
      it.program,
      ...COLUMNS.map((name) => it[name]?.toFixed(1) ?? ''),
    ]);
    const missed = results
      .filter(
        (it) => it.program === 'baton' && (it.cpuPercent! > BUDGET.cpuPercent || it.residentMb! > BUDGET.residentMb),
      )
      .map(({ load }) => `${load}: more than ${BUDGET.cpuPercent}% of a core or ${BUDGET.residentMb} MB`);
    return {
      figures: { busyHost: results },
      text: formatBenchTable([['load', 'size', 'program', ...COLUMNS], ...rows]),
      missed,
    };
  },
};
