/**
 * Measures how often an address moves although nothing failed, both when idle and when all cores are busy, and the cost
 * of idling.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ScenarioTestEnvironment } from '../../drivers/lab.js';
import type { Fault } from '../../drivers/scenario/scenario.js';
import { cpuSeconds, rssMb } from './idle.js';
import type { TakeoverTiming } from './network.js';
import { floatingAddresses } from './network.js';
import { startBenchCluster, waitUntilAddressesStable } from './takeover.js';

const POLL_INTERVAL_MS = 20;

export interface FalseFailoverFigures {
  program: 'baton' | 'keepalived';
  timing: string;
  idleS: number;
  idleMoves: number;
  stressS: number;
  stressMoves: number;
  /** The combined CPU usage of one node's processes while idle. */
  cpuPercent: number;
  rssMb: number;
  twoHoldersMs: number;
  failure?: string;
}

/** Returns the PIDs in a namespace whose command line names the program. */
export function findProgramPids(namespace: string, program: 'baton' | 'keepalived'): number[] {
  const { stdout } = spawnSync('ip', ['netns', 'pids', namespace], { encoding: 'utf8' });
  return stdout
    .split('\n')
    .filter(Boolean)
    .map(Number)
    .filter((pid) => {
      const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      return program === 'baton'
        ? words.includes('daemon') && words.some((word) => word.endsWith('baton.js'))
        : words[0]!.endsWith('keepalived');
    });
}

/** Counts how often the answering node changes during the given time. */
async function movesDuring(lab: ScenarioTestEnvironment, seconds: number): Promise<number> {
  const [address] = floatingAddresses(1) as [string];
  const until = lab.now() + seconds * 1000;
  let last = lab.currentOwner(address);
  let moves = 0;
  for (; lab.now() < until; await sleep(POLL_INTERVAL_MS)) {
    const holder = lab.currentOwner(address);
    if (holder !== null && holder !== last) {
      moves++;
      last = holder;
    }
  }
  return moves;
}

export async function measureFalseFailovers(
  program: 'baton' | 'keepalived',
  timing: TakeoverTiming,
  idleS: number,
  stressS: number,
  say: (line: string) => void,
  busyPrograms = 4,
): Promise<FalseFailoverFigures> {
  const stress: Fault = { fault: 'cpu-busy', processes: busyPrograms };
  const figures: FalseFailoverFigures = {
    program,
    timing: timing.name,
    idleS,
    stressS,
    idleMoves: NaN,
    stressMoves: NaN,
    cpuPercent: NaN,
    rssMb: NaN,
    twoHoldersMs: NaN,
  };
  const contender = await startBenchCluster(program, timing, floatingAddresses(1));
  try {
    const { lab } = contender;
    await waitUntilAddressesStable(lab, floatingAddresses(1));
    const pids = findProgramPids(lab.namespaceOf('beta'), program);
    const cpu = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
    const before = { cpu: cpu(), at: performance.now() };
    figures.idleMoves = await movesDuring(lab, idleS);
    figures.cpuPercent = ((cpu() - before.cpu) / ((performance.now() - before.at) / 1000)) * 100;
    figures.rssMb = pids.reduce((sum, pid) => sum + rssMb(pid), 0);
    await lab.injectFault(stress);
    figures.stressMoves = await movesDuring(lab, stressS);
    await lab.clearFault(stress);
    figures.twoHoldersMs = lab.overlaps().reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  } catch (error) {
    figures.failure = error instanceof Error ? error.message : String(error);
  } finally {
    await contender.down();
  }
  const moves = `${figures.idleMoves} moves idle, ${figures.stressMoves} under stress`;
  say(`${program}, ${timing.name}: ${figures.failure ?? moves}`);
  return figures;
}
