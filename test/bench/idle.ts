/** The length of the measurement of an idle daemon's CPU and memory use, in seconds. */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { waitUntil } from '../kit/wait.js';
import type { IdleFigures, TimingProfileName } from './figures.js';
import { idleNetwork } from './network.js';
import { activeLabs, destroyLab } from './outage.js';

const OVER_S = 20;
const UP_WITHIN_MS = 60_000;
const QUIET_WITHIN_MS = 180_000;
/**
 * A daemon counts as idle once it has logged no event for this long. By then V8 has compiled the hot code and shrunk
 * its heap.
 */
const QUIET_MS = 30_000;
/** USER_HZ, the time unit of /proc/PID/stat (see proc(5)). It is 100 on every Linux that Node runs on. */
const TICKS_PER_S = 100;

export interface IdleCase {
  nics: number;
  nicsPerNet: number;
  nodes: number;
  timing: TimingProfileName;
  cpuBudgetPercent?: number;
  rssBudgetMb?: number;
}

export const IDLE_CASES: readonly IdleCase[] = [
  { nics: 4, nicsPerNet: 2, nodes: 3, timing: 'default', cpuBudgetPercent: 1.5, rssBudgetMb: 110 },
  { nics: 4, nicsPerNet: 2, nodes: 3, timing: 'fast', cpuBudgetPercent: 5, rssBudgetMb: 110 },
  { nics: 100, nicsPerNet: 4, nodes: 1, timing: 'default' },
  { nics: 1000, nicsPerNet: 4, nodes: 1, timing: 'default', cpuBudgetPercent: 15 },
];

/** Returns the PID of the daemon in the namespace. */
export function daemonIn(namespace: string): number {
  const { stdout } = spawnSync('ip', ['netns', 'pids', namespace], { encoding: 'utf8' });
  const pid = stdout.split('\n').find((text) => {
    if (text === '') return false;
    const words = readFileSync(`/proc/${text}/cmdline`, 'utf8').split('\0');
    return words.some((word) => word.endsWith('baton.js')) && words.includes('daemon');
  });
  if (pid === undefined) throw new Error(`no daemon runs in ${namespace}`);
  return Number(pid);
}

/**
 * Parses /proc/PID/stat and returns user plus system time in seconds, for the process itself and for the children that
 * it has reaped.
 */
export function parseCpuTimes(stat: string): { own: number; children: number } {
  const [user, system, childUser, childSystem] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 15)
    .map((ticks) => Number(ticks) / TICKS_PER_S) as [number, number, number, number];
  return { own: user + system, children: childUser + childSystem };
}

export function cpuSeconds(pid: number): number {
  return parseCpuTimes(readFileSync(`/proc/${pid}/stat`, 'utf8')).own;
}

export function rssMb(pid: number): number {
  return Number(/^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? NaN) / 1024;
}

async function untilUp(lab: NamespacesLab, nics: number): Promise<void> {
  const isUp = async (): Promise<boolean> => {
    const status = await lab.status('alpha');
    const up = status?.nics.filter((nic) => nic.health === 'up').length ?? 0;
    return up === nics && !status?.nets.some((net) => net.polling === 'full');
  };
  await waitUntil(`${nics} NICs are up, and no network polls fully`, isUp, { withinMs: UP_WITHIN_MS, everyMs: 500 });
}

async function untilQuiet(lab: NamespacesLab): Promise<void> {
  let count = -1;
  const isQuiet = (): boolean => {
    const before = count;
    count = lab.journal().length;
    return count === before;
  };
  await waitUntil('the journal is quiet', isQuiet, { withinMs: QUIET_WITHIN_MS, everyMs: QUIET_MS });
}

/** Measures the CPU and memory use of alpha's daemon over `OVER_S` seconds. */
export async function measureIdle(bench: IdleCase, say: (line: string) => void): Promise<IdleFigures> {
  const { nics, nicsPerNet, nodes, timing, cpuBudgetPercent, rssBudgetMb } = bench;
  const figures: IdleFigures = {
    nics,
    nodes,
    timing,
    cpuPercent: NaN,
    rssMb: NaN,
    overS: OVER_S,
    ...(cpuBudgetPercent === undefined ? {} : { cpuBudgetPercent }),
    ...(rssBudgetMb === undefined ? {} : { rssBudgetMb }),
  };
  const lab = new NamespacesLab();
  activeLabs.add(lab);
  try {
    const scenario = idleNetwork(nics, nicsPerNet, nodes, timing);
    await lab.build(scenario);
    say(`idle, ${nics} NICs, ${timing}: built`);
    for (const node of Object.keys(scenario.topology.nodes)) await lab.startDaemon(node);
    lab.begin();
    await untilUp(lab, nics);
    await untilQuiet(lab);
    const pid = daemonIn(lab.namespaceOf('alpha'));
    const before = { cpu: cpuSeconds(pid), at: performance.now() };
    await sleep(OVER_S * 1000);
    const passedS = (performance.now() - before.at) / 1000;
    figures.cpuPercent = ((cpuSeconds(pid) - before.cpu) / passedS) * 100;
    figures.rssMb = rssMb(pid);
    say(`idle, ${nics} NICs, ${timing}: ${figures.cpuPercent.toFixed(2)} % of a core`);
  } catch (error) {
    figures.failure = error instanceof Error ? error.message : String(error);
    say(`idle, ${nics} NICs, ${timing}: ${figures.failure}`);
  } finally {
    await destroyLab(lab);
  }
  return figures;
}
