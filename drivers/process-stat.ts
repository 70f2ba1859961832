/** Reads /proc/PID/stat, whose fields proc_pid_stat(5) describes. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface ProcessStat {
  name: string;
  /** A letter, such as `T` for a stopped process or `Z` for a zombie. */
  state: string;
  parent: number;
  group: number;
  session: number;
  /** The device number of the controlling terminal. */
  terminal: number;
  /** The foreground process group of that terminal, or -1. */
  foregroundGroup: number;
  threads: number;
  /** The time from the boot to the start of the process, in clock ticks. */
  startTicks: number;
}

/** Returns null if the process does not exist, or is hidden from this one. `root` is the root directory of the host. */
export function readProcessStat(pid: number | string, root = '/'): ProcessStat | null {
  let stat: string;
  try {
    stat = readFileSync(join(root, `proc/${pid}/stat`), 'utf8');
  } catch {
    return null;
  }
  // The name is the second field. It may contain spaces and parentheses.
  const nameEnd = stat.lastIndexOf(')');
  const fromThird = stat.slice(nameEnd + 2).split(' ', 20);
  const field = (number: number): number => Number(fromThird[number - 3]);
  return {
    name: stat.slice(stat.indexOf('(') + 1, nameEnd),
    state: fromThird[0]!,
    parent: field(4),
    group: field(5),
    session: field(6),
    terminal: field(7),
    foregroundGroup: field(8),
    threads: field(20),
    startTicks: field(22),
  };
}
